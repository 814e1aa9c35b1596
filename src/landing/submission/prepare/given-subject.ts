/** Remembers the subject of the last `submit -m` that a commit hook changed, so that a repeat of the command is recognized. */
import fs from "node:fs";
import { join } from "node:path";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";

const pathIn = ({ gitDir }: Repository): string => join(gitDir, "agentq-subject");

export function noteGivenSubject(repository: Repository, commit: Oid, subject: string): void {
  try {
    fs.writeFileSync(pathIn(repository), `${commit} ${subject}`);
  } catch {
    // A repeat then acts like a submit without -m.
  }
}

export function wasGivenSubject(repository: Repository, commit: Oid, subject: string): boolean {
  try {
    return fs.readFileSync(pathIn(repository), "utf8") === `${commit} ${subject}`;
  } catch {
    return false;
  }
}
