/** Claude Code. */
import * as z from "zod/mini";
import type { Start } from "../../base/adapter.ts";
import type { Program, Reader, Transcript } from "./program.ts";
import { readSettings, writePrivate } from "./settings.ts";

const SETTINGS = ".claude/settings.json";
const SERVERS = ".mcp.json";

const rules = z.optional(z.array(z.string()));
const settingsSchema = z.looseObject({
  permissions: z.optional(z.looseObject({ allow: rules, ask: rules, deny: rules })),
});

// Each tool gives these names its own types.
const text = z.catch(z.optional(z.string()), undefined);
const input = z.object({ command: text, file_path: text, pattern: text, url: text });
const subjectOf = (
  { command, file_path, pattern, url }: z.infer<typeof input>,
): string | undefined => command ?? file_path ?? pattern ?? url;

const resultEvent = z.object({
  type: z.literal("result"),
  is_error: z.boolean(),
  result: z.optional(z.string()),
  api_error: z.nullish(z.string()),
  api_error_status: z.nullish(z.number()),
  total_cost_usd: z.number().check(z.gte(0)),
  permission_denials: z.array(z.object({ tool_name: z.string(), tool_input: input })),
});

const eventSchema = z.discriminatedUnion("type", [
  resultEvent,
  z.object({
    type: z.literal("assistant"),
    message: z.object({
      content: z.array(z.object({ text, name: text, input: z.optional(input) })),
    }),
  }),
  z.object({
    type: z.literal("system"),
    subtype: z.literal("api_retry"),
    error_status: z.nullish(z.number()),
  }),
  z.object({
    type: z.literal("rate_limit_event"),
    rate_limit_info: z.object({ status: z.string(), resetsAt: z.optional(z.number()) }),
  }),
]);

function command({ clone, checks }: Start): { args: string[] } {
  const settings = readSettings(clone, SETTINGS, JSON.parse, settingsSchema);
  readSettings(clone, SERVERS, JSON.parse, z.object({}));
  // A prefix matches only a simple command, and `acceptEdits` does not cover `mv`.
  const allowed = ["mv *", ...checks.map((check) => /[&|;\n]/.test(check) ? check : `${check} *`)];
  // It ignores `permissions.allow` in a folder that the user has not trusted, but not in a named file.
  const named = settings && writePrivate(clone, "claude.json", JSON.stringify(settings));
  const args = [
    ["-p", "--allowedTools", ...allowed.map((rule) => `Bash(${rule})`)],
    named ? ["--settings", named] : [],
    ["--setting-sources", "user,project", "--permission-mode", "acceptEdits"],
    ["--output-format", "stream-json", "--verbose"],
  ];
  return { args: args.flat() };
}

function reader(transcript: Transcript): Reader {
  let result: z.infer<typeof resultEvent> | undefined;
  let resetsAt: number | null = null;
  return {
    read(value) {
      const event = eventSchema.safeParse(value).data;
      if (event?.type === "assistant") {
        for (const { text, name, input } of event.message.content) {
          if (text) transcript.reply(text);
          if (name) transcript.call(name, input && subjectOf(input));
        }
      } else if (event?.type === "system") {
        transcript.note(`Retrying a request (status ${event.error_status ?? "unknown"})`);
      } else if (event?.type === "rate_limit_event") {
        const { status, resetsAt: seconds } = event.rate_limit_info;
        resetsAt = status === "rejected" && seconds ? seconds * 1000 : null;
      } else if (event?.type === "result") {
        result = event;
        transcript.cost(event.total_cost_usd);
        for (const { tool_name, tool_input } of event.permission_denials) {
          transcript.denial(tool_name, subjectOf(tool_input));
        }
      }
    },
    verdict() {
      if (result === undefined) return null;
      const { is_error, result: cause, api_error, api_error_status } = result;
      if (!is_error) return { kind: "done" };
      if (api_error_status === 429) return { kind: "limit", cause, resetsAt };
      const isLogin = api_error_status === 401 || api_error === "no_credential";
      return { kind: isLogin ? "login" : "failed", cause };
    },
  };
}

export const claude: Program = {
  reportsCost: true,
  // A skill, a command or a subagent can declare tools and hooks too.
  settings: [
    SETTINGS,
    SERVERS,
    ...["hooks", "skills", "commands", "agents"].map((name) => `.claude/${name}`),
  ],
  command,
  reader,
};
