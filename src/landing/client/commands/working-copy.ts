/** `clone`, `diff`, `commit` and `sync`: the client's methods for the files of a clone. */
import * as z from "zod/mini";
import { AgentqError } from "../../../errors.ts";
import { resolveCommit } from "../../../git/refs/revision.ts";
import { inQueueFor, type Subject } from "../call/queue-for.ts";
import * as workingCopy from "../../clone/working-copy/mod.ts";
import type { OutgoingOptions } from "../../clone/working-copy/outgoing.ts";
import type { UpstreamOptions } from "../../clone/working-copy/upstream.ts";
import { commitInClone } from "../submission/prepare/commit.ts";
import { type Call, callback, flag, integer, text } from "../call/options.ts";
import type { DefaultBranch } from "../../queue/chain/default-branch.ts";
import { tasksOf } from "../call/tasks.ts";
import { taskUnder } from "../../clone/tasks/position.ts";
import { guessedBranch } from "../call/session.ts";
import { withKnownRefusals } from "./tasks/notices/known-refusals.ts";
import type { OriginUse } from "../call/context.ts";

/**
 * Builds a method that passes its document's warnings to `onProgress` and the document to `onResult`.
 * @param subjectOf gives null if the method needs no queue
 */
function method<Schema extends z.ZodMiniObject, Document extends { warnings: string[] }>(
  OPTIONS: Schema,
  subjectOf: (options: z.output<Schema>) => Subject | null,
  body: (context: Call<unknown>, options: z.output<Schema>) => Promise<Document>,
  originUse: (options: z.output<Schema>) => OriginUse = () => ({}),
) {
  function run(context: Call<Document>, options: z.output<Schema>): Promise<Document> {
    const subject = subjectOf(options);
    if (subject === null) return runOn(context, options);
    return inQueueFor(context, subject, (call) => runOn(call, options));
  }
  async function runOn(context: Call<Document>, options: z.output<Schema>): Promise<Document> {
    const document = await body(context, options);
    for (const warning of document.warnings) context.progress.warn(warning);
    await context.report(document);
    return document;
  }
  return { OPTIONS, originUse, run };
}

/** Selects the branch as `submit` does, so that a clone never catches up with one that it would not land on. */
function upstreamOptions(context: Call<unknown>): UpstreamOptions {
  const { remote, branch, namespace, signal, progress } = context;
  async function checkBranch(chosen: string, defaultBranch: DefaultBranch): Promise<void> {
    const { queueNames } = await import("../../queue/chain/names.ts");
    const { assertBranchIsClear } = await import("../call/branch.ts");
    await assertBranchIsClear(context, {
      origin: await context.origin(),
      names: queueNames(namespace, chosen),
      defaultBranch,
    });
  }
  return {
    remote,
    branch,
    guess: guessedBranch(context),
    namespace,
    signal,
    onProgress: progress.update,
    ...(branch === null && { checkBranch }),
  };
}

export const clone = method(
  z.object({ url: text, directory: z.optional(text), depth: z.optional(integer(1)) }),
  () => null,
  ({ branch, namespace, signal, progress }, { url, directory, depth }) =>
    workingCopy.clone(url, {
      directory,
      depth,
      branch,
      namespace,
      signal,
      onProgress: progress.update,
    }),
);

export const diff = method(
  z.object({
    /** Receives the unified diff of each changed file. */
    onPatch: callback<(patch: Uint8Array) => void>(),
    outgoing: flag,
    /** With `outgoing`, receives the commits before the first patch. */
    onCommits: callback<OutgoingOptions["onCommits"]>(),
  }),
  ({ outgoing }) => outgoing ? { is: "commit" } : null,
  async (
    context,
    { outgoing, onPatch, onCommits },
  ) => {
    const { repository, origin, signal } = context;
    if (!outgoing) {
      return withKnownRefusals(context, await workingCopy.diff(repository(), { signal, onPatch }));
    }
    const { diffOutgoing } = await import("../../clone/working-copy/outgoing.ts");
    const options = { ...upstreamOptions(context), onProgress: undefined, onPatch, onCommits };
    return withKnownRefusals(context, await diffOutgoing(repository(), await origin(), options));
  },
  ({ outgoing }) => ({ needsTip: outgoing ? "in-clone" : undefined }),
);

export const commit = method(
  z.object({
    message: z.optional(text),
    amend: flag,
    noVerify: flag,
    /** A relative path starts at the top of the clone. */
    paths: z._default(z.array(text), []),
    /** Generated files in which your own changes may be lost when they are regenerated. */
    drop: z.optional(z.array(text)),
  }),
  ({ amend }) => amend ? { is: "worktree" } : null,
  async (context, { drop, ...options }) => {
    const document = await commitInClone(context, {
      ...options,
      drops: drop,
      onWarning: context.progress.warn,
    });
    return withKnownRefusals(context, document);
  },
);

export const sync = method(
  z.object({
    abort: flag,
    discard: flag,
    setAside: z.optional(z.array(text.check(z.minLength(1)))),
  }),
  // The task that HEAD continues says nothing about a worktree that drops it.
  ({ abort, discard, setAside }) => {
    if (abort) return null;
    if (discard) return { is: "worktree" };
    return setAside?.length ? { is: "rest" } : { is: "commit" };
  },
  async (context, { abort, discard, setAside = [] }) => {
    if (setAside.length > 0 && (abort || discard)) {
      throw new AgentqError("usage", "--set-aside cannot be combined with --abort or --discard", {
        hint: "--set-aside gives up the named commits. --discard gives up all commits and edits.",
      });
    }
    if (abort && discard) {
      throw new AgentqError("usage", "--abort cannot be combined with --discard", {
        hint: "--abort abandons only the merge. --discard also sets your commits and edits aside.",
      });
    }
    const repository = context.repository();
    if (abort) return await workingCopy.abortSync(repository);
    const named = setAside.map((revision) => resolveCommit(repository, revision));
    const options = {
      ...upstreamOptions(context),
      discard,
      setAside,
      below: taskUnder(tasksOf(context).list(), repository.head().oid)?.head,
      onNote: context.progress.line,
    };
    const document = await workingCopy.sync(repository, await context.origin(), options);
    const { afterSync } = await import("./tasks/notices/around.ts");
    return await afterSync(context, document, named);
  },
  () => ({ needsTip: "in-clone" }),
);
