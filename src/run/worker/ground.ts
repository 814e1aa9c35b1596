/** Finds the origin and the branch of a run. */
import { spell } from "../../advice/spell.ts";
import { AgentqError } from "../../errors.ts";
import { assertSameFormat } from "../../git/objects/object-format.ts";
import type { Context } from "../../landing/client/call/context.ts";
import { openCache } from "../base/cache.ts";
import type { RunOptions } from "../base/options.ts";
import type { Ground, Queues } from "../base/run.ts";
import { clientIn, sourceOf } from "../base/source.ts";
import { checkedBranch } from "./checked-branch.ts";

function missingBranch({ remote }: Context, branch: string, usual: string): AgentqError {
  const create = spell("submit", {
    candidate: `${remote}/${usual}`,
    createBranch: true,
    branch,
    remote,
  });
  return new AgentqError("branch-unknown", `the origin has no branch ${JSON.stringify(branch)}`, {
    hint: `Check the name. To create that branch from ${usual}, run ${create}`,
    details: { branch },
  });
}

export async function groundOf(
  context: Context,
  queues: Queues,
  options: RunOptions,
): Promise<Ground> {
  const { signal } = context;
  const origin = await context.origin();
  const format = await origin.objectFormat?.(signal) ?? undefined;
  const source = sourceOf(context);
  if (source.caller && format) assertSameFormat(source.caller.objects.format, format, origin.url);
  const cache = openCache(source, format);
  const { branch, namespace, state, waitForApprovalMs: approvalMs = 0 } = options;
  const clientOptions = { branch, namespace, state };
  if (branch !== undefined) {
    const { refs } = await origin.refs(["refs/heads/"], signal);
    if (refs.size > 0 && !refs.has(`refs/heads/${branch}`)) {
      throw missingBranch(context, branch, await cache.branchOf({ namespace, state }, signal));
    }
  }
  const found = await cache.branchOf(clientOptions, signal);
  const target = {
    url: source.url,
    namespace: source.namespace,
    branch: branch === undefined
      ? await checkedBranch(context, found, Boolean(options.checks?.verifyCmd))
      : found,
  };
  const landing = { use: clientIn(cache, clientOptions), withOrigin: cache.withOrigin };
  return { ...queues, source, target, cache, clientOptions, landing, approvalMs };
}
