/** Lets a saved submission be admitted later as if its submitter were there, even if its worktree is gone by then. */
import { basename, join } from "node:path";
import { orElse } from "../../../../errors.ts";
import { readReflog } from "../../../../git/refs/reflog.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import { type Context, inClone } from "../../call/context.ts";
import type { LandingSession } from "../../call/session.ts";
import { MAX_SAVED_REFLOG, type SubmitRequest } from "../../../clone/outbox/request.ts";
import type { Outbox, SubmissionRecord } from "../../../clone/outbox/submissions.ts";
import { leadsTo } from "../../../queue/objects/same-origin.ts";
import type { Admission } from "../admit/types.ts";

export function withDeferredFacts(
  { context, session, again, replace }: Admission,
  request: SubmitRequest,
): SubmitRequest {
  // The reflog of the main worktree lasts as long as the commit does.
  const reflog = request.worktree === undefined
    ? undefined
    : orElse([], () => readReflog(context.repository())).slice(0, MAX_SAVED_REFLOG);
  const isWithdrawn = session !== null;
  return {
    ...request,
    deferred: {
      supersedes: !again && !isWithdrawn,
      ...(typeof replace === "number" && !isWithdrawn && { replace }),
      ...(reflog && { reflog }),
    },
  };
}

export interface SavedDelivery {
  readonly context: Context;
  readonly session: LandingSession;
  readonly outbox: Outbox;
  /** The clone that holds the commit. */
  readonly clone: Repository;
  readonly warn: (text: string) => void;
}

export function admissionOf(
  { context, session, outbox, clone, warn }: SavedDelivery,
  record: SubmissionRecord,
): Admission {
  const { worktree, deferred } = record;
  const { commonDir, refStorage, config } = clone;
  const gitDir = worktree ? join(commonDir, "worktrees", basename(worktree)) : commonDir;
  const savedReflog = deferred?.reflog ??
    orElse([], () => readReflog({ gitDir, commonDir, refStorage }));
  const view: Repository = Object.create(clone, { savedReflog: { value: savedReflog } });
  // A remote may have been renamed, or may lead elsewhere by now.
  const remote = [record.remote, ...config.subsections("remote")]
    .find((name) => leadsTo(clone, name, session.origin.url)) ?? record.url;
  const { names: { branchName: branch }, isDefault = false } = session.queue;
  return {
    context: inClone(context, view, { remote, branch: record.branch, namespace: record.namespace }),
    session,
    place: { ...record, branch, isDefault },
    outbox,
    again: !deferred?.supersedes,
    replace: deferred?.replace,
    warn,
  };
}
