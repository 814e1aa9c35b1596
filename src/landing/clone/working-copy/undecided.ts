/** Stops a commit if no recorded fact says what it should hold of a file. Each answer settles the question for good. */
import { join } from "node:path";
import { spell } from "../../../advice/spell.ts";
import { AgentqError } from "../../../errors.ts";
import { listPaths, shellPath } from "../../../git/paths/path-quote.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import { pathText } from "../../../merge/state.ts";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import type { Contradictions } from "./staged.ts";

/** The paths are byte strings. */
export interface Undecided extends Contradictions {
  /** The files that have changed since they lost their ignore rule. */
  readonly unignored: readonly string[];
  /** The files that are new or have changed, but cannot be read. */
  readonly unreadable: readonly string[];
  /** The files that were checked out with CRLF by a setting that is missing here. */
  readonly converted: readonly string[];
  /** The untracked backups and compiled programs that no commit has asked about yet. */
  readonly leftovers?: readonly string[];
}

export const NOTHING_UNDECIDED: Undecided = {
  removals: [],
  executables: [],
  unignored: [],
  unreadable: [],
  converted: [],
};

interface Question {
  readonly paths: readonly string[];
  readonly problem: string;
  readonly answers: readonly string[];
}

/** Asks all questions at once. @throws `work-tree-dirty` */
export function refuseUndecided(repository: Repository, undecided: Undecided): void {
  if (Object.values(undecided).every((paths) => paths.length === 0)) return;
  const questions = questionsOn(repository, undecided).filter(({ paths }) => paths.length > 0);
  const answers = new Set(questions.flatMap(({ answers }) => answers));
  throw new AgentqError("work-tree-dirty", questions.map(({ problem }) => problem).join(" "), {
    hint: [...answers, "Then run the same command again."].join("\n"),
    details: { paths: questions.flatMap(({ paths }) => paths.map(pathText)) },
  });
}

function questionsOn(
  { workTree, commonDir }: Repository,
  { removals, executables, unignored, unreadable, converted, leftovers = [] }: Undecided,
): Question[] {
  const files = executables.map((path) => shellPath(`${byteString(workTree!)}/${path}`));
  return [{
    paths: removals,
    problem: `The removal of ${listPaths(removals)} is staged, but a file is at that path.`,
    answers: [
      "If it should stay out of the repository, list the path in .gitignore.",
      `If it belongs on the branch, run: ${gitAdd(removals)}`,
    ],
  }, {
    paths: executables,
    problem: `An executable bit is staged for ${listPaths(executables)}, but the file lacks it.`,
    answers: [
      `If it should be executable, run: chmod +x ${files.join(" ")}`,
      `If it should not, run: ${gitAdd(executables)}`,
    ],
  }, {
    paths: unignored,
    problem: `No ignore rule covers ${listPaths(unignored)}, which may hold new work.`,
    answers: [
      // A rule in .gitignore could undo the landing that has removed it.
      `If it should stay out of the repository, list the path in ${
        join(commonDir, "info", "exclude")
      }.`,
      // A folder would also add the untouched files beside these.
      `If it is part of your change, run: ${gitAdd(unignored.slice(0, MAX_PATHSPECS))}`,
      `Without git, name it to ${spell("commit")}.`,
    ],
  }, {
    paths: unreadable,
    problem: `A change to ${listPaths(unreadable)} cannot be read.`,
    answers: [
      "Give this user permission to read the file.",
      "Only if it is not part of your change, restore it, or list a new file in .gitignore.",
    ],
  }, {
    paths: converted,
    problem: `Only CRLF line endings differ in ${listPaths(converted)}.`,
    answers: [
      "If git on Windows has checked these files out, run: git config core.autocrlf input",
      `If the branch should have CRLF, run: ${gitAdd(converted)}`,
    ],
  }, {
    paths: leftovers,
    problem: `A backup or a compiled program would be published: ${
      listPaths(leftovers, { limit: Infinity })
    }.`,
    answers: [
      "If such a file is left over, delete it, or list it in .gitignore.",
      "If it is part of your change, keep it. This is asked only once.",
    ],
  }];
}

/** For more files than this, a hint names their folders. */
const MAX_PATHSPECS = 20;

function gitAdd(paths: readonly string[]): string {
  const named = paths.length > MAX_PATHSPECS ? outermostFolders(paths) : paths;
  return `git add -- ${named.map((path) => shellPath(`:(top,literal)${path}`)).join(" ")}`;
}

/** The folders of these files, without those that lie in another. A file at the top stands for itself. */
function outermostFolders(paths: readonly string[]): string[] {
  const sorted = paths.map((path) => path.replace(/\/[^/]*$/, "/")).sort();
  const outermost: string[] = [];
  for (const path of sorted) {
    const last = outermost.at(-1);
    if (!last?.endsWith("/") || !path.startsWith(last)) outermost.push(path);
  }
  return outermost;
}
