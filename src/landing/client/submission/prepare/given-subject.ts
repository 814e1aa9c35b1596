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

const pathIn = ({ gitDir }: Repository): string => join(gitDir, "agentq-subject");

/** Oldest first. */
export function givenSubjects(repository: Repository): GivenSubject[] {
  const text = attempt(() => fs.readFileSync(pathIn(repository), "utf8")) ?? "";
  const lines = text.matchAll(/^(\w+) (.*)/gm);
  return [...lines].map(([, commit, subject]) => ({ commit: commit!, subject: subject! }));
}

export function noteGivenSubject(repository: Repository, commit: Oid, subject: string): void {
  if (wasGivenSubject(repository, commit, subject)) return;
  const lines = [...givenSubjects(repository), { commit, subject }].slice(-MAX_REMEMBERED)
    .map((one) => `${one.commit} ${one.subject}`);
  // After a failure, a later submit acts like one without -m.
  attempt(() => fs.writeFileSync(pathIn(repository), lines.join("\n")));
}

export const wasGivenSubject = (repository: Repository, commit: Oid, subject: string): boolean =>
  givenSubjects(repository).some((one) => one.commit === commit && one.subject === subject);
