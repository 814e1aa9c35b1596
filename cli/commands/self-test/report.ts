/** The results of `self-test`, and how they are printed. */
import { release } from "node:os";
import type { Context } from "../../context.ts";
import { withoutCredentials } from "../../output/redact.ts";
import type { SelfTestDocument } from "../../schemas.ts";

export type Report = Pick<SelfTestDocument, "tests" | "origin" | "branch">;
export type TestResult = Report["tests"][number];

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
