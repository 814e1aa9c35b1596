/** The records of `run` in 0.18, which stored a job's state. They are read as the events that lead to that state. */
import * as z from "zod/mini";
import { hash } from "../platform/hash.ts";

const maybeText = z.nullable(z.string());

const progressSchema = z.object({
  startedAt: z.number(),
  runs: z.int(),
  repairs: z.int(),
  deaths: z.int(),
  refunds: z.int(),
  manualRetries: z.int(),
  retriedAt: z.nullable(z.int()),
  stage: z.enum(["idle", "running", "unfinished", "failed", "finished"]),
  ticket: z.nullable(z.int()),
  base: maybeText,
  startTree: z.optional(z.string()),
  briefing: z.string(),
  remark: z.string(),
  reason: maybeText,
  newFiles: z.array(z.string()),
  hasFailed: z.boolean(),
  hasBegun: z.boolean(),
  task: z.nullable(z.int()),
  clone: maybeText,
  isSpoiled: z.boolean(),
  earlier: maybeText,
  ending: z.nullable(z.object({
    at: z.number(),
    isExhausted: z.boolean(),
    isReported: z.boolean(),
    isAnswered: z.optional(z.boolean()),
    fate: z.object({
      outcome: z.string(),
      task: z.nullable(z.int()),
      landedAt: z.nullable(z.number()),
      reason: maybeText,
      command: maybeText,
      blocked: maybeText,
    }),
  })),
});
export type OldProgress = z.infer<typeof progressSchema>;

/** A job to which nothing has happened. */
export const NO_PROGRESS: OldProgress = {
  ...{ startedAt: 0, runs: 0, repairs: 0, deaths: 0, refunds: 0, manualRetries: 0 },
  ...{ retriedAt: null, stage: "idle", ticket: null, base: null, briefing: "", remark: "" },
  ...{ reason: null, newFiles: [], hasFailed: false, hasBegun: false, task: null },
  ...{ clone: null, isSpoiled: false, earlier: null, ending: null },
};

const OUTCOMES = {
  running: null,
  unfinished: "interrupted",
  failed: "crashed",
  finished: "done",
  idle: "done",
} as const;

function kindOf({ stage, ending }: OldProgress): string {
  const { fate: { outcome, task, reason, blocked }, isExhausted } = ending!;
  if (outcome === "incomplete" && task === null) return "strays";
  if (outcome !== "dead-letter") return outcome;
  if (blocked !== null) return "blocked";
  if (reason === "the agent changed nothing" && task === null) return "no-change";
  if (isExhausted) return "exhausted";
  return stage === "finished" ? "held" : "failed";
}

/** The job may be asked once more about stray work or its title. Refunds count as deaths, since both use no attempt. */
export function eventsOfProgress(old: OldProgress): unknown[] {
  const { startedAt, stage, ticket, clone, earlier, newFiles, ending, task } = old;
  const events: object[] = [];
  const add = (type: string, more: object = {}): void =>
    void events.push({ at: startedAt, type, ...more });
  const cause = ticket === null ? "job" : "refusal";
  // A start that has not ended has stored no tree, and a commit will do.
  const crashedAt = ticket === null ? old.base : "HEAD";
  const tree = stage === "running" ? crashedAt : old.startTree ?? old.base;
  /** That of a clone without edits. */
  const digest = hash("sha256", JSON.stringify([old.base, [], []]));
  const round = { cause, ticket, tip: old.base, tree, briefing: old.briefing };
  function addStart(path: string, outcome: object | null, from = tree): void {
    add("cloned", { path });
    add("opened", { round: { ...round, tree: from } });
    add("started", { digest });
    if (outcome !== null) add("ended", { report: { outcome }, changed: true, newFiles });
  }
  const failure = { kind: "failed", reason: old.reason ?? "", publicReason: "", how: "certain" };

  if (old.manualRetries > 0) {
    add("retried", { retries: old.manualRetries, ticket: old.retriedAt, hasNote: false });
  }
  if (earlier !== null) addStart(earlier, failure, old.startTree);
  if (clone === null) {
    if (stage === "failed") add("opened", { round });
    const outcome = old.hasFailed ? failure : { kind: "done" };
    add("ended", { report: { outcome }, changed: false, newFiles });
    add("dropped");
  } else if (old.isSpoiled) addStart(clone, failure);
  else if (stage === "unfinished" && ending?.fate.blocked) {
    addStart(clone, { kind: "blocked", words: ending.fate.blocked });
  } else {
    addStart(clone, OUTCOMES[stage] && { kind: OUTCOMES[stage] });
    if (stage === "idle") add(task === null ? "dropped" : "submitted");
  }
  if ((task ?? ending?.fate.task ?? null) !== null) {
    add("adopted", { task: task ?? ending!.fate.task });
  }
  const { runs, repairs, hasBegun } = old;
  add("carried", { runs, repairs, deaths: old.deaths + old.refunds, hasBegun, newFiles });
  add("released", { reason: old.reason, isAnswer: true });
  if (ending === null) return events;
  const { reason, command, landedAt, blocked } = ending.fate;
  const words = blocked ?? undefined;
  add("closed", { at: ending.at, ending: { kind: kindOf(old), reason, command, landedAt, words } });
  if (ending.isReported) add("reported");
  if (ending.isAnswered) add("answered");
  return events;
}

/** Gives a record of 0.18 its events. Any other value stays as it is. */
export function withEvents(record: unknown): unknown {
  if (typeof record !== "object" || record === null || "events" in record) return record;
  const old = progressSchema.safeParse(record).data;
  return old === undefined ? record : { ...record, events: eventsOfProgress(old) };
}
