/** Finds the clone that holds a submission's commit. */
import { existsSync } from "node:fs";
import { spell } from "../../../../advice/spell.ts";
import { AgentqError } from "../../../../errors.ts";
import { shortOid } from "../../../../git/objects/oid.ts";
import {
  holdsCommit,
  openRepository,
  type Repository,
} from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import { isInView, isUrlKnown } from "../../../clone/outbox/matching.ts";
import type { SubmissionRecord } from "../../../clone/outbox/submissions.ts";
import { type Context, stateFlags } from "../../call/context.ts";
import { cloneHere } from "../../call/session.ts";

/** The command that withdraws a submission. */
export function dropCommand(
  context: Context,
  { submission }: Pick<SubmissionRecord, "submission">,
): string {
  return spell("flush", { drop: submission }, stateFlags(context));
}

/**
 * The clone that the submission was made in. If that is gone, the current clone is used if it has the commit.
 * @throws `not-a-repository`, `object-missing`
 */
export function cloneOf(
  context: Context,
  record: SubmissionRecord,
): { repository: Repository; close(): void } {
  const { repository: path, candidate, submission } = record;
  const here = context.repositoryOrNull();
  // A path that was recorded in another container may name a different origin here.
  const mayGo = isUrlKnown(record, cloneHere(context));
  if (mayGo && here?.objects.has(candidate)) {
    if (here.commonDir === path || !holdsCommit(path, candidate)) {
      return { repository: here, close() {} };
    }
  }
  const isThere = existsSync(path);
  // If the clone is unreadable, let `openRepository` report why.
  if (mayGo && isThere && !lacksCommit(path, candidate)) {
    const repository = openRepository(path);
    return { repository, close: () => repository.close() };
  }
  const commit = shortOid(candidate);
  if (!isInView(record)) {
    throw new AgentqError(
      "not-a-repository",
      `the clone that ${commit} was submitted from is not accessible from here (it may be in another container or on an unmounted disk): ${path}`,
      {
        hint: mayGo
          ? `Run ${spell("flush")} where that clone is, or in another clone that has the commit.`
          : `Run ${
            spell("flush")
          } where that clone is: ${record.url} may be a different repository here.`,
        details: { path, submission },
      },
    );
  }
  const takeBack = `or withdraw the submission with ${dropCommand(context, record)}`;
  if (isThere) {
    throw new AgentqError(
      "object-missing",
      `the commit ${commit} is no longer in ${path}, where it was submitted. It was pruned, or the clone was replaced.`,
      {
        hint: `Fetch the commit into that clone, run ${
          spell("flush")
        } in a clone that has it, ${takeBack}`,
        details: { path, submission, oid: candidate },
      },
    );
  }
  throw new AgentqError(
    "not-a-repository",
    `the clone that ${commit} was submitted from is gone: ${path}`,
    {
      hint: `Run ${spell("flush")} in a clone that has the commit, ${takeBack}`,
      details: { path, submission },
    },
  );
}

/** True if the clone is readable and does not have the commit. */
function lacksCommit(path: string, candidate: Oid): boolean {
  try {
    const repository = openRepository(path);
    try {
      return !repository.objects.has(candidate);
    } finally {
      repository.close();
    }
  } catch {
    return false;
  }
}
