/** The results of `self-test`, and how they are printed. */
import { release } from "node:os";
import type { Context } from "../../context.ts";
import { withoutCredentials } from "../../output/redact.ts";

export interface TestResult {
  readonly name: string;
  readonly ok: boolean;
  readonly message: string;
  readonly code?: string;
  readonly hint?: string;
}

export interface Report {
  readonly tests: readonly TestResult[];
  /** With `--origin`: its URL without credentials, and the branch that the tests used. */
  readonly origin?: string;
  readonly branch?: string;
}

/** Returns whether all tests passed. */
export function printReport(context: Context, directory: string, report: Report): boolean {
  const system = `${process.platform} ${release()} ${process.arch}`;
  const shown = withoutCredentials(report);
  const { tests, origin } = shown;
  const ok = tests.every((test) => test.ok);
  const advice = origin ? "" : " Try a directory on an internal disk, or report this output.";
  context.print({ schema: "agentq.self-test/1", system, directory, ...shown, ok }, () =>
    [
      ...tests.map(describe),
      ok
        ? `All tests passed on ${origin ?? system}.`
        : `Some tests failed on ${origin ?? system}.${advice}`,
    ].join("\n"));
  return ok;
}

function describe({ name, ok, message, hint }: TestResult): string {
  const text = hint ? `${message}\n${hint}` : message;
  return `${ok ? "ok  " : "FAIL"}  ${name}: ${text.replaceAll("\n", "\n      ")}`;
}
