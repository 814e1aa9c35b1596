/** The one place where an error is printed. */
import { AgentqError } from "../../src/errors.ts";
import { escapeLine, escapeTerminal, safeJson } from "./escape.ts";
import { withoutCredentials } from "./redact.ts";
import { outputFault, writeErr, writeError, writeOut } from "./write.ts";

export { toAgentqError } from "../../src/landing/client/call/context.ts";

/** Escapes newlines and tabs in the values of `details`, so that a path cannot pass for a line of agentq's output. */
function pathsOnOneLine(text: string, details: Record<string, unknown> | undefined): string {
  for (const value of Object.values(details ?? {})) {
    if (typeof value !== "string" || !/[\n\t]/.test(value)) continue;
    text = text.replaceAll(value, escapeLine(value));
  }
  return text;
}

/**
 * Prints `error` as a JSON document on stdout with `--json`. Without `--json`, or if stdout cannot be written, prints
 * the message and the hint on stderr.
 */
export function printError(error: AgentqError, options: { json: boolean; verbose: boolean }): void {
  const shown = (text: string) => escapeTerminal(withoutCredentials(text));
  if (options.json) {
    const document = { schema: "agentq.error/1", error: withoutCredentials(error.toJSON()) };
    writeOut(`${safeJson(document)}\n`);
  }
  if (!options.json || outputFault() !== null) {
    const format = (text: string) => shown(pathsOnOneLine(text, error.details));
    writeError(`agentq: ${format(error.message)}\nhint: ${format(error.hint)}\n`);
  }
  if (options.verbose || error.code === "internal") {
    writeErr(`${shown(error.stack ?? "")}\n`);
    if (error.cause instanceof Error) writeErr(`${shown(error.cause.stack ?? "")}\n`);
  }
}
