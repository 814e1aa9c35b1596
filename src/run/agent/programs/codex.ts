/** Codex. Its sandbox allows any command, so the checks need no rules. It reports no cost and no denied tools. */
import fs from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import * as z from "zod/mini";
import { attempt } from "../../../errors.ts";
import type { Environment, Start } from "../../base/adapter.ts";
import { tailOf } from "../../base/logs.ts";
import type { Program, Reader, Transcript, Verdict } from "./program.ts";

const SESSION_TAIL_BYTES = 1024 * 1024;

const item = z.object({
  type: z.string(),
  text: z.optional(z.string()),
  command: z.optional(z.string()),
  tool: z.optional(z.string()),
  changes: z.optional(z.array(z.object({ path: z.string() }))),
});

const eventSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("thread.started"), thread_id: z.string() }),
  z.object({ type: z.literal("item.started"), item }),
  z.object({ type: z.literal("item.completed"), item }),
  z.object({ type: z.literal("error"), message: z.string() }),
  z.object({ type: z.literal("turn.completed") }),
  z.object({ type: z.literal("turn.failed"), error: z.object({ message: z.string() }) }),
]);

const usage = z.nullish(z.object({ used_percent: z.number(), resets_at: z.nullish(z.number()) }));
const errorInfo = z.union([
  z.string(),
  z.record(z.string(), z.object({ http_status_code: z.nullish(z.number()) })),
]);
const sessionLine = z.object({
  payload: z.discriminatedUnion("type", [
    z.object({
      type: z.literal("token_count"),
      rate_limits: z.object({ primary: usage, secondary: usage }),
    }),
    z.object({
      type: z.literal("task_complete"),
      error: z.object({ codex_error_info: errorInfo }),
    }),
  ]),
});

function command({ clone, env }: Start): { args: string[] } {
  const uvCache = env.UV_CACHE_DIR ?? join(env.XDG_CACHE_HOME ?? join(homedir(), ".cache"), "uv");
  const needsUvCache = fs.existsSync(join(clone, "uv.lock")) && fs.existsSync(uvCache);
  const args = [
    ["exec", "--json", "--sandbox", "workspace-write", "-c", 'approval_policy="never"'],
    // It loads the rules only of a trusted project. Unlike `--trust`, this leaves the user's file alone.
    ["-c", `projects={${JSON.stringify(fs.realpathSync(clone))}={trust_level="trusted"}}`],
    needsUvCache ? ["--add-dir", uvCache] : [],
  ];
  return { args: args.flat() };
}

function sessionOf(env: Environment, thread: string): z.infer<typeof sessionLine>["payload"][] {
  const folder = join(env.CODEX_HOME ?? join(homedir(), ".codex"), "sessions");
  const text = attempt(() => {
    const file = fs.readdirSync(folder, { recursive: true, encoding: "utf8" })
      .find((path) => path.endsWith(`-${thread}.jsonl`));
    return file && tailOf(join(folder, file), SESSION_TAIL_BYTES);
  });
  return (text ?? "").split("\n")
    .flatMap((line) => sessionLine.safeParse(attempt(() => JSON.parse(line))).data?.payload ?? []);
}

/** Its output has only English for a failure. The facts are in its session file. */
function failureOf(env: Environment, thread: string, cause: string): Verdict {
  const lines = sessionOf(env, thread);
  const info = lines.findLast((line) => line.type === "task_complete")?.error.codex_error_info;
  const status = typeof info === "object" ? Object.values(info)[0]?.http_status_code : undefined;
  if (status === 401) return { kind: "login", cause };
  if (status !== 429 && info !== "usage_limit_exceeded") return { kind: "failed", cause };
  const limits = lines.findLast((line) => line.type === "token_count")?.rate_limits;
  const resets = [limits?.primary, limits?.secondary]
    .flatMap((one) => one?.resets_at && one.used_percent >= 100 ? [one.resets_at * 1000] : []);
  return { kind: "limit", cause, resetsAt: resets.length > 0 ? Math.max(...resets) : null };
}

function reader(transcript: Transcript, env: Environment): Reader {
  let thread = "";
  let ending: { readonly cause: string | null } | undefined;
  return {
    read(value) {
      const event = eventSchema.safeParse(value).data;
      if (event?.type === "thread.started") thread = event.thread_id;
      else if (event?.type === "error") transcript.note(event.message);
      else if (event?.type === "turn.completed") ending = { cause: null };
      else if (event?.type === "turn.failed") ending = { cause: event.error.message };
      else if (event?.type === "item.started") {
        const { type, command, tool, changes } = event.item;
        transcript.call(type, command ?? tool ?? changes?.map(({ path }) => path).join(" "));
      } else if (event?.type === "item.completed") {
        const { type, text, tool } = event.item;
        if (type === "agent_message" && text) transcript.reply(text);
        // A call that was refused or malformed has no start.
        if (type === "tool_call") transcript.call(type, tool);
      }
    },
    verdict() {
      if (ending === undefined) return null;
      return ending.cause === null ? { kind: "done" } : failureOf(env, thread, ending.cause);
    },
  };
}

export const codex: Program = {
  reportsCost: false,
  settings: [".codex", ".codex/rules", ".codex/hooks.json"],
  command,
  reader,
};
