/** Turns the output of a program into a readable log and a report. */
import { Buffer } from "node:buffer";
import { attempt } from "../../../errors.ts";
import { runCommand } from "../../../platform/process/process.ts";
import { excerpt } from "../../../queuefs/worker/reason.ts";
import type { Outcome, Report } from "../../rules/events.ts";
import type { Session, Start } from "../../base/adapter.ts";
import type { Program, Transcript, Verdict } from "./program.ts";

const MAX_LINE = 8 * 1024 * 1024;
const MAX_STDERR = 64 * 1024;
const MAX_CAUSE = 1500;
const MAX_SUMMARY = 8000;
const MAX_DENIALS = 20;
const MAX_CALL = 200;
const MAX_RULE = 400;
const VERSION_TIMEOUT_MS = 30_000;

/** Returns a function that takes chunks, and null at the end. A line that is too long comes as null. */
function splitLines(emit: (line: string | null) => void): (chunk: Uint8Array | null) => void {
  const decoder = new TextDecoder();
  let line: string | null = "";
  return (chunk) => {
    const parts = (chunk === null ? "\n" : decoder.decode(chunk, { stream: true })).split("\n");
    for (const [index, part] of parts.entries()) {
      line = line === null || line.length + part.length > MAX_LINE ? null : line + part;
      if (index === parts.length - 1) return;
      if (line !== "") emit(line);
      line = "";
    }
  };
}

/** Each text is redacted before it is shortened, because a part of a secret would not be found. */
function transcriptOf({ clone, show, redact }: Start, facts: Omit<Report, "outcome">): Transcript {
  const note = (text: string): void => show(Buffer.from(`${text.trimEnd()}\n`), "stdout");
  const describe = (tool: string, subject: string | undefined): string =>
    excerpt(redact(subject ? `${tool}: ${subject}` : tool).replaceAll(`${clone}/`, ""), MAX_CALL)
      .replace(/\s+/g, " ");
  return {
    note,
    reply(text) {
      note(text);
      facts.summary = excerpt(redact(text).trim(), MAX_SUMMARY);
    },
    call: (tool, subject) => note(describe(tool, subject)),
    denial(tool, subject) {
      const calls = new Set(facts.deniedTools).add(describe(tool, subject));
      facts.deniedTools = [...calls].slice(0, MAX_DENIALS);
    },
    rule(text) {
      // A rule that is shortened or redacted would not work.
      if (text.length > MAX_RULE || redact(text) !== text) return;
      facts.allowRules = [...new Set(facts.allowRules).add(text)].slice(0, MAX_DENIALS);
    },
    cost: (usd) => void (facts.costUsd = usd),
  };
}

async function versionOf(name: string, { clone, env }: Start): Promise<string> {
  const result = await runCommand(`exec ${name} --version`, {
    cwd: clone,
    env,
    timeoutMs: VERSION_TIMEOUT_MS,
  })
    .catch(() => null);
  return /\d+\.\d+\.\d+/.exec(Buffer.from(result?.tail ?? []).toString())?.[0] ??
    "of unknown version";
}

const HOW = { failed: "certain", capped: "final", unexplained: "exit" } as const;

/** @param ending how the process has ended, without its output */
function outcomeOf(verdict: Verdict, ending: string, start: Start): Outcome {
  if (verdict.kind === "done") return { kind: "done" };
  const cause = verdict.cause ? start.redact(verdict.cause) : start.shown().slice(-MAX_CAUSE);
  const reason = excerpt(cause || ending);
  if (verdict.kind === "login") return { kind: "login", reason, problem: verdict.problem };
  if (verdict.kind === "limit") return { kind: "limit", reason, resetsAt: verdict.resetsAt };
  return {
    kind: "failed",
    reason: excerpt(cause ? `${ending}: ${cause}` : ending),
    publicReason: ending,
    how: HOW[verdict.kind],
  };
}

export function openSession(
  name: string,
  program: Program,
  start: Start,
): Pick<Session, "read" | "end"> {
  const facts: Omit<Report, "outcome"> = {};
  const transcript = transcriptOf(start, facts);
  const reader = program.reader(transcript, start);
  let hasOutput = false;
  let stderr = "";
  const addOutput = splitLines((line) => {
    hasOutput = true;
    if (line === null) return transcript.note("(a line of output was too long to read)");
    const value: unknown = attempt(() => JSON.parse(line));
    if (value === undefined) transcript.note(line);
    else reader.read(value);
  });

  async function judge(exit: Outcome, status: number | null): Promise<Outcome> {
    if (exit.kind !== "done" && exit.kind !== "failed") return exit;
    const ending = exit.kind === "failed" ? exit.publicReason : `${name} has not finished`;
    const failure = (): Outcome => outcomeOf({ kind: "unexplained" }, ending, start);
    if (status === null) return { ...failure(), ...exit.kind === "failed" && { how: exit.how } };
    const verdict = await reader.verdict(status, stderr);
    // A start that has cost money is no sign of a limit.
    if (verdict?.kind === "unexplained" && facts.costUsd) {
      return outcomeOf({ ...verdict, kind: "failed" }, ending, start);
    }
    if (verdict?.kind === "done" && status !== 0) return failure();
    if (verdict !== null) return outcomeOf(verdict, ending, start);
    if (status !== 0 && !hasOutput) return failure();
    const problem = `gave no result in a form that agentq knows (exit status ${status})`;
    const advice = "Upgrade agentq, or install an earlier version of that program.";
    const reason = `${name} ${await versionOf(name, start)} ${problem}. ${advice}`;
    return { kind: "failed", reason, publicReason: `${name} ${problem}`, how: "certain" };
  }

  return {
    read(chunk, from) {
      if (from === "stdout") return addOutput(chunk);
      stderr = (stderr + Buffer.from(chunk).toString()).slice(-MAX_STDERR);
      start.show(chunk, from);
    },
    async end(exit, status) {
      addOutput(null);
      return { outcome: await judge(exit, status), ...facts };
    },
  };
}
