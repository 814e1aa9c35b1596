/**
 * Keeps the commits that `submit --key` has turned down from landing with a later submit. They stay in the worktree,
 * where `wait` takes them for unsubmitted work, and the origin cannot recognize them without their key.
 */
import { spell } from "../../../../advice/spell.ts";
import { AgentqError } from "../../../../errors.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import { isReadOnly } from "../../../../platform/fs/read-only.ts";
import { tasksOf } from "../../call/tasks.ts";
import { shortIds } from "../../../integrate/earlier-work.ts";
import { submitFlags, type SubmitRequest } from "../../../clone/outbox/request.ts";
import { unlandedCommits } from "../../../clone/tasks/holdings.ts";
import { union } from "../../../clone/tasks/inherit.ts";
import {
  readNotes,
  type WorktreeNotes,
  writeNotes,
} from "../../../clone/working-copy/switch/notes.ts";
import { upstreamOf } from "../../call/upstream.ts";
import type { Admission } from "../admit/types.ts";

/** @throws `io-error` */
export function noteRefusedKey(
  clone: Repository,
  refusedKey: NonNullable<WorktreeNotes["refusedKey"]>,
): void {
  if (refusedKey.commits.length === 0 || isReadOnly(clone.gitDir)) return;
  writeNotes(clone, { ...readNotes(clone), refusedKey });
}

/** @throws `key-conflict` unless the request gives those commits a key or includes them */
export function assertNoRefusedKey(admission: Admission, request: SubmitRequest): void {
  const { context } = admission;
  const clone = context.repositoryOrNull();
  const refused = clone && readNotes(clone).refusedKey;
  if (!refused) return;
  const { key, number } = refused;
  const { candidate, includes = [] } = request;
  const isJobsOwn = request.key === key ||
    request.key !== undefined && candidate === refused.commits.at(-1);
  if (isJobsOwn) return;

  const tasks = tasksOf(context).list();
  const commits = unlandedCommits(clone, tasks, candidate, upstreamOf(admission)).filter((oid) =>
    refused.commits.includes(oid) && !includes.includes(oid) &&
    !tasks.some((task) => task.commits.includes(oid))
  );
  if (commits.length === 0) return;

  const command = spell("show", number, { patch: true });
  const setAside = spell("sync", { setAside: shortIds(commits) });
  const included = { ...request, includes: union(includes, commits) };
  const include = spell("submit", submitFlags(included, clone.head().oid));
  throw new AgentqError(
    "key-conflict",
    `nothing was queued: ${shortIds(commits).join(", ")} was submitted with the key ${
      JSON.stringify(key)
    }, which belongs to task ${number}`,
    {
      hint: [
        `To read that task's change, run ${command}`,
        `If it does the same job, move yours to a backup ref: ${setAside}`,
        `If yours is different work, run ${include}`,
      ].join("\n"),
      details: { key, number, command, setAside, include },
    },
  );
}
