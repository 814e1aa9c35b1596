/**
 * Trimmed output of Claude Code 2.1.361, Codex 0.182.0 and Gemini CLI 0.72.0 against a scripted model. In each file,
 * a line with `recording` begins one start, whose clone was /job/clone.
 */
import fs from "node:fs";
import { join } from "node:path";

/** The time at which the recorded limits reset, in seconds. */
export const RESET = 1799456400;

export function recording(program: string, name: string) {
  const lines = fs.readFileSync(join(import.meta.dirname, `${program}.jsonl`), "utf8")
    .split(/^(?=\{"recording")/m).find((part) => part.startsWith(`{"recording":"${name}"`))
    .trim().split("\n").map((line) => JSON.parse(line));
  const textOf = (key: string): string =>
    lines.filter((line) => key in line).map((line) => `${JSON.stringify(line[key])}\n`).join("");
  const [{ status, stderr }] = lines;
  return { status, stderr, stdout: textOf("stdout"), session: textOf("session") };
}
