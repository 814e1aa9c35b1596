/**
 * Remembers the subjects of the last few `submit -m`. So a repeat is recognized after a commit hook has changed the
 * message, and the title is known to a hint's command, which has no `-m`.
 */
import fs from "node:fs";
import { join } from "node:path";
import { attempt } from "../../../../errors.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";

const MAX_REMEMBERED = 8;

export interface GivenSubject {
  readonly commit: Oid;
  readonly subject: string;
}

/** A `summary` was given for work that was committed already, under another message. */
type Kind = "subject" | "summary";

const pathIn = ({ gitDir }: Repository, kind: Kind): string => join(gitDir, `agentq-${kind}`);

/** Oldest first. */
export function givenSubjects(repository: Repository, kind: Kind = "subject"): GivenSubject[] {
  const text = attempt(() => fs.readFileSync(pathIn(repository, kind), "utf8")) ?? "";
  const lines = text.matchAll(/^(\w+) (.*)/gm);
  return [...lines].map(([, commit, subject]) => ({ commit: commit!, subject: subject! }));
}

export function noteGivenSubject(
  repository: Repository,
  commit: Oid,
  subject: string,
  kind: Kind = "subject",
): void {
  if (wasGivenSubject(repository, commit, subject, kind)) return;
  const lines = [...givenSubjects(repository, kind), { commit, subject }].slice(-MAX_REMEMBERED)
    .map((one) => `${one.commit} ${one.subject}`);
  // After a failure, a later submit acts like one without -m.
  attempt(() => fs.writeFileSync(pathIn(repository, kind), lines.join("\n")));
}

export const wasGivenSubject = (
  repository: Repository,
  commit: Oid,
  subject: string,
  kind: Kind = "subject",
): boolean =>
  givenSubjects(repository, kind).some((one) => one.commit === commit && one.subject === subject);
