/** The endings of `run` up to 0.20, which stored a sentence and no kind. The sentences are frozen here. */

const UNDONE = "it has landed, but is no longer on the branch";

const KINDS = [
  [/^the agent changed nothing$/, "no-change"],
  [/^its text has changed since its agent worked on it\. A retry runs the new text$/, "changed"],
  [/^it was cancelled$/, "dismissed"],
  [new RegExp(`^${UNDONE}$`), "reverted"],
  [/^the agent says that no change is needed/, "not-needed"],
  [/^the agent is blocked/, "blocked"],
  [/^this job comes after .*brings this job back$/s, "follows"],
] as const;

const parentIn = (reason: string): string | undefined =>
  /^this job comes after (.*?), /s.exec(reason)?.[1];

interface Stored {
  readonly reason: string;
  readonly kind?: string | undefined;
  readonly parent?: string | undefined;
}

/** Gives a dead letter that has no kind the kind and the parent that its reason names. */
export function withKindOfReason<T extends Stored>(letter: T): T & { readonly kind: string } {
  const { reason, kind } = letter;
  if (kind !== undefined) return { ...letter, kind };
  const found = KINDS.find(([sentence]) => sentence.test(reason))?.[1] ?? "failed";
  return { ...letter, kind: found, parent: parentIn(reason) };
}

interface StoredEvent {
  readonly type: string;
  readonly ending?: {
    readonly kind: string;
    readonly reason: string | null;
    readonly parent?: string | undefined;
  };
}

/** A record's ending had a kind, but no parent, and no kind of its own for a reverted job. */
export function withKindOfEnding<T extends StoredEvent>(event: T): T {
  const { kind, reason, parent } = event.ending ?? {};
  if (kind === "dismissed" && reason === UNDONE) {
    return { ...event, ending: { ...event.ending, kind: "reverted" } };
  }
  if (kind !== "follows" || parent !== undefined) return event;
  return { ...event, ending: { ...event.ending, parent: parentIn(reason ?? "") } };
}
