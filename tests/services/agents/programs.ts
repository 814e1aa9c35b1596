/** The agent programs: their pinned packages, their vendors' APIs, and the settings that point them to the scripted model. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import type { Dialect } from "./model.ts";

const textOf = (content): string =>
  typeof content === "string" ? content : content.map(({ text }) => text ?? "").join("\n");

const anthropic: Dialect = {
  path: /^\/v1\/messages(\?|$)/,
  resultIn: ({ messages }) =>
    textOf(
      messages.flatMap(({ content }) => content).findLast(({ type }) => type === "tool_result")
        .content,
    ),
  reply(step, id, { model }) {
    const name = { shell: "Bash", write: "Write" }[step?.tool] ?? `mcp__agentq__${step?.tool}`;
    const [content_block, delta] = step
      ? [{ type: "tool_use", id, name, input: {} }, {
        type: "input_json_delta",
        partial_json: JSON.stringify(step.input),
      }]
      : [{ type: "text", text: "" }, { type: "text_delta", text: "Done." }];
    const usage = { input_tokens: 1, output_tokens: 1 };
    return [
      {
        type: "message_start",
        message: { id, type: "message", role: "assistant", model, content: [], usage },
      },
      { type: "content_block_start", index: 0, content_block },
      { type: "content_block_delta", index: 0, delta },
      { type: "content_block_stop", index: 0 },
      { type: "message_delta", delta: { stop_reason: step ? "tool_use" : "end_turn" }, usage },
      { type: "message_stop" },
    ];
  },
};

const openai: Dialect = {
  path: /^\/v1\/responses$/,
  resultIn: ({ input }) =>
    textOf(input.findLast(({ type }) => type === "function_call_output").output),
  reply(step, id) {
    const call = step?.tool === "shell"
      ? {
        name: "exec_command",
        arguments: JSON.stringify({ cmd: step.input.command, yield_time_ms: 30_000 }),
      }
      : { namespace: "mcp__agentq", name: step?.tool, arguments: JSON.stringify(step?.input) };
    const item = step ? { type: "function_call", call_id: id, ...call } : {
      type: "message",
      id,
      role: "assistant",
      content: [{ type: "output_text", text: "Done." }],
    };
    return [
      { type: "response.created", response: { id } },
      { type: "response.output_item.done", item },
      { type: "response.completed", response: { id } },
    ];
  },
};

const google: Dialect = {
  path: /:streamGenerateContent/,
  resultIn({ contents }) {
    const { output, error } =
      contents.flatMap(({ parts }) => parts).findLast((part) => part.functionResponse)
        .functionResponse.response;
    return output ?? error;
  },
  reply(step, id) {
    const name = { shell: "run_shell_command", write: "write_file" }[step?.tool] ??
      `mcp_agentq_${step?.tool}`;
    const part = step ? { functionCall: { id, name, args: step.input } } : { text: "Done." };
    return [{ candidates: [{ content: { role: "model", parts: [part] }, finishReason: "STOP" }] }];
  },
};

/** By their headings in docs/guides/where-agents-run.md. `settings` gives variables, and files of the home directory. */
export const PROGRAMS = {
  "Claude Code": {
    package: ["@anthropic-ai/claude-code", "2.1.361"],
    executable: `@anthropic-ai/claude-code-linux-${process.arch}/claude`,
    hookName: "claude",
    dialect: anthropic,
    hasPlaceholders: true,
    settings: (url) => ({
      env: {
        ANTHROPIC_BASE_URL: url,
        ANTHROPIC_API_KEY: "made-up",
        CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC: "1",
      },
      files: {
        // Inside the isolation, as in a container, its sandbox cannot mount a /proc of its own.
        ".claude/settings.json": JSON.stringify({
          sandbox: { enabled: true, failIfUnavailable: true, enableWeakerNestedSandbox: true },
        }),
      },
    }),
  },
  "Codex": {
    package: ["@openai/codex", "0.182.0"],
    executable: ".bin/codex",
    hookName: "codex",
    dialect: openai,
    settings: (url) => ({
      env: {},
      files: {
        ".codex/config.toml": `model = "scripted"
model_provider = "scripted"
check_for_update_on_startup = false
analytics.enabled = false
features.plugins = false
model_providers.scripted = { name = "scripted", base_url = "${url}/v1", wire_api = "responses" }
`,
      },
    }),
  },
  "Gemini CLI": {
    package: ["@google/gemini-cli", "0.72.0"],
    executable: ".bin/gemini",
    hookName: "gemini",
    dialect: google,
    settings: (url) => ({
      env: {
        GOOGLE_GEMINI_BASE_URL: url,
        GEMINI_API_KEY: "made-up",
        GEMINI_MODEL: "gemini-2.5-pro",
      },
      files: {
        ".gemini/settings.json": JSON.stringify({
          general: { enableAutoUpdate: false, enableAutoUpdateNotification: false },
          privacy: { usageStatisticsEnabled: false },
          security: { auth: { selectedType: "gemini-api-key" } },
        }),
      },
    }),
  },
};

/** Records the user's trust in each hook, with the values that `/hooks` gets from Codex's server. */
export async function trustHooks(cwd, env) {
  const child = spawn("codex", ["app-server"], { cwd, env, stdio: ["pipe", "pipe", "inherit"] });
  const send = (message) => child.stdin.write(`${JSON.stringify(message)}\n`);
  send({ id: 1, method: "initialize", params: { clientInfo: { name: "test", version: "1" } } });
  send({ id: 2, method: "hooks/list", params: { cwds: [cwd] } });
  for await (const line of createInterface({ input: child.stdout })) {
    const { id, result } = JSON.parse(line);
    if (id !== 2) continue;
    for (const { key, currentHash } of result.data[0].hooks) {
      const entry = `[hooks.state.${JSON.stringify(key)}]\ntrusted_hash = "${currentHash}"\n`;
      fs.appendFileSync(join(env.HOME, ".codex/config.toml"), entry);
    }
    break;
  }
  child.stdin.end();
  await once(child, "exit");
}
