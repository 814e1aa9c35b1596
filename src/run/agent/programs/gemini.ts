/** Gemini CLI. It reports no cost, and no time at which a limit resets. */
import { homedir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "smol-toml";
import * as z from "zod/mini";
import { excerpt } from "../../../queuefs/worker/reason.ts";
import type { Environment, Start } from "../../base/adapter.ts";
import type { Program, Reader, Transcript } from "./program.ts";
import { readSettings, rulesIn, writePrivate } from "./settings.ts";

const POLICIES = ".gemini/policies";
/** It reports success even if a reply was cut off, so the model has to mark the end. */
const END = "END-OF-REPLY";
const MAX_REPLY = 256 * 1024;
/** For an error of the API, it exits with the HTTP status modulo 256. */
const EXIT = { noLogin: 41, badRequest: 400 % 256, badLogin: 401 % 256, limit: 429 % 256 };

const policySchema = z.object({
  rule: z.optional(z.array(z.object({
    decision: z.enum(["allow", "deny", "ask_user"]),
    priority: z.int().check(z.gte(0), z.lte(999)),
  }))),
});

const text = z.catch(z.optional(z.string()), undefined);
const resultEvent = z.object({
  type: z.literal("result"),
  status: z.enum(["success", "error"]),
  error: z.optional(z.object({ message: z.string() })),
});
const eventSchema = z.discriminatedUnion("type", [
  resultEvent,
  z.object({ type: z.literal("message"), role: z.literal("assistant"), content: z.string() }),
  z.object({ type: z.literal("error"), message: z.string() }),
  z.object({
    type: z.literal("tool_use"),
    tool_id: z.string(),
    tool_name: z.string(),
    parameters: z.object({ command: text, file_path: text, pattern: text }),
  }),
  z.object({
    type: z.literal("tool_result"),
    tool_id: z.string(),
    error: z.optional(z.object({ type: z.string() })),
  }),
]);

/** Its priorities are the lowest, so that the rules of the project and the user win. */
function policyFor(checks: readonly string[]): string {
  // It judges each simple command of a line by itself.
  const commandPrefix = checks.flatMap((check) => check.split(/&&|[|;\n]/))
    .map((part) => part.trim()).filter(Boolean);
  const shell = { toolName: "run_shell_command", decision: "allow", priority: 0 };
  const rule = [
    ...commandPrefix.length > 0 ? [{ ...shell, commandPrefix, allowRedirection: true }] : [],
    // It does not confine these to the clone, so they get only plain relative paths.
    { ...shell, commandRegex: String.raw`(?:mv|rm|mkdir) [\w@+.,/ -]+(?:"|&&)` },
    {
      ...shell,
      commandRegex: String.raw`(?:mv|rm|mkdir)[\w@+.,/ -]*(?: /| -\w*/|\.\.|\.git\b|\.gemini)`,
      decision: "deny",
      priority: 1,
    },
    // `auto_edit` would allow it.
    { toolName: "web_fetch", decision: "deny", priority: 0 },
  ];
  return stringify({ rule });
}

function command({ clone, checks, env }: Start): { args: string[]; env: Environment } {
  for (const path of rulesIn(clone, POLICIES)) readSettings(clone, path, parse, policySchema);
  // `--policy` replaces the user's folder, and it never reads the project's by itself.
  const user = join(env.GEMINI_CLI_HOME ?? homedir(), POLICIES);
  const policies = [user, writePrivate(clone, "gemini.toml", policyFor(checks)), POLICIES];
  const args = [
    policies.flatMap((path) => ["--policy", path]),
    ["--output-format", "stream-json", "--approval-mode", "auto_edit"],
    ["-p", `End your last reply with the line ${END}.`],
  ];
  return { args: args.flat(), env: { GEMINI_CLI_TRUST_WORKSPACE: "true" } };
}

function reader(transcript: Transcript): Reader {
  const calls = new Map<string, Parameters<Transcript["call"]>>();
  let result: z.infer<typeof resultEvent> | undefined;
  let reply = "";
  let isWhole = false;
  function endReply(): void {
    const lines = reply.trimEnd().split("\n");
    isWhole = lines.at(-1)!.includes(END);
    const shown = lines.join("\n").replace(END, "").trim();
    if (shown !== "") transcript.reply(shown);
    reply = "";
  }

  return {
    read(value) {
      const event = eventSchema.safeParse(value).data;
      if (event?.type === "message") reply = excerpt(reply + event.content, MAX_REPLY);
      else if (event?.type === "error") transcript.note(event.message);
      else if (event?.type === "tool_use") {
        endReply();
        const { command, file_path, pattern } = event.parameters;
        calls.set(event.tool_id, [event.tool_name, command ?? file_path ?? pattern]);
        transcript.call(...calls.get(event.tool_id)!);
      } else if (event?.type === "tool_result") {
        const call = calls.get(event.tool_id);
        calls.delete(event.tool_id);
        if (call && event.error?.type === "policy_violation") transcript.denial(...call);
      } else if (event?.type === "result") {
        endReply();
        result = event;
      }
    },
    verdict(status, stderr) {
      const cause = result?.error?.message;
      const isBadKey = status === EXIT.badRequest && /"reason":\s*"API_KEY_INVALID"/.test(stderr);
      if (isBadKey || status === EXIT.noLogin || status === EXIT.badLogin) {
        return { kind: "login", cause };
      }
      if (status === EXIT.limit) return { kind: "limit", cause, resetsAt: null };
      if (result === undefined) return null;
      if (result.status === "error") return { kind: "failed", cause };
      return isWhole
        ? { kind: "done" }
        : { kind: "failed", cause: `its reply was cut off before the line ${END}` };
    },
  };
}

export const gemini: Program = {
  reportsCost: false,
  settings: ["settings.json", ".env", "policies", "hooks", "agents"].map((name) =>
    `.gemini/${name}`
  ),
  command,
  reader,
};
