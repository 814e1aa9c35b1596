/** Tests what a queue needs of a server's pushes, one thing at a time, so that a failure names its cause. */
import { shellWord } from "../../../../src/advice/shell-word.ts";
import { AgentqError, isAgentqError } from "../../../../src/errors.ts";
import { formatOf } from "../../../../src/git/objects/object-format.ts";
import type { Oid, PushOutcome, RefUpdate } from "../../../../src/git/types.ts";
import { systemClock } from "../../../../src/platform/clock.ts";
import { toAgentqError } from "../../../output/errors.ts";
import type { ScratchBranch } from "./scratch-branch.ts";
import {
  queueNames,
  unmetRule,
  WIDEST_PUSH,
} from "../../../../src/landing/client/commands/diagnosis.ts";

const ATTEMPTS = 4;
const PAUSE_MS = 500;

export async function testBranch(branch: ScratchBranch): Promise<string> {
  const hint = "Check that you may push, and that the host's rules allow a branch of this name.";
  await create(branch, branch.ref, "a new branch", hint);
  return "your credentials can create a branch";
}

export async function testQueueRefs(branch: ScratchBranch): Promise<string> {
  const ref = `${branch.prefix}probe`;
  if (ref.startsWith("refs/heads/")) {
    await create(branch, ref, "the queue's branches", "Allow these branches in the host's rules.");
  } else {
    const hint =
      "Run this test again with --namespace refs/heads/agentq, which keeps the queue in branches. " +
      "If it passes, give that flag to every agent (git config agentq.namespace).";
    await create(branch, ref, "custom refs", hint);
  }
  return "the server stores and lists the queue's refs";
}

export async function testAtomicPush(branch: ScratchBranch): Promise<string> {
  const { prefix, first } = branch;
  // The second ref does not exist, so its old value is wrong.
  const updates = [
    { ref: `${prefix}valid`, old: null, new: first },
    { ref: `${prefix}stale`, old: first, new: first },
  ];
  await pushUntilAnswered(branch, updates);
  const refs = await branch.refs();
  const moved = updates.find(({ ref }) => refs.has(ref));
  if (moved === undefined) return "a push with one outdated ref changed nothing";
  throw new AgentqError(
    "atomic-unsupported",
    `the server offers atomic pushes, but created ${moved.ref} in a push with an outdated ref`,
  );
}

export async function testWidePush(branch: ScratchBranch, namespace: string): Promise<string> {
  const updates = Array.from(
    { length: WIDEST_PUSH },
    (_, i) => ({ ref: `${branch.prefix}wide-${i}`, old: null, new: branch.first }),
  );
  const outcome = await pushUntilAnswered(branch, updates);
  if (outcome.status === "won") {
    return `one push can update ${WIDEST_PUSH} refs, as the queue needs`;
  }
  const words = wordsOf(outcome);
  throw new AgentqError(
    "push-refused",
    `the server refuses a push of ${WIDEST_PUSH} refs: ${words}`,
    {
      hint: unmetRule(queueNames(namespace, branch.name), words, WIDEST_PUSH) ??
        `It accepted a single ref. Ask the repository's owner to allow at least ${WIDEST_PUSH} refs in one push.`,
    },
  );
}

/** Deletes the branch and the refs of its queue, and reads the refs to see that they are gone. */
export async function removeRefs(branch: ScratchBranch): Promise<string> {
  let left: Map<string, Oid> | undefined;
  let why = "the server still lists them";
  for (let attempt = 0; attempt <= ATTEMPTS; attempt++) {
    if (attempt > 1) await systemClock.sleep(PAUSE_MS * attempt);
    try {
      left = await branch.refs();
      if (left.size === 0) return "no ref of this test remains";
      if (attempt === ATTEMPTS) break;
      const all = [...left].map(([ref, old]) => ({ ref, old, new: formatOf(old).zero }));
      // One ref that cannot be deleted must not keep the others.
      for (const updates of attempt === 0 ? [all] : all.map((update) => [update])) {
        const outcome = await branch.push(updates);
        if (outcome.status !== "won") why = wordsOf(outcome);
      }
    } catch (error) {
      why = toAgentqError(error).message;
    }
  }
  const hint = left === undefined
    ? `Once the origin answers, delete ${branch.ref} and the refs below ${branch.prefix}.`
    : `As a user who may delete them, run: git push --delete ${
      [branch.remote, ...left.keys()].map(shellWord).join(" ")
    }`;
  throw new AgentqError("push-refused", `refs of this test could not be deleted: ${why}`, { hint });
}

async function create(
  branch: ScratchBranch,
  ref: string,
  what: string,
  hint: string,
): Promise<void> {
  const outcome = await pushUntilAnswered(branch, [{ ref, old: null, new: branch.first }]);
  if (outcome.status === "won") return;
  throw new AgentqError("push-refused", `the server refuses ${what}: ${wordsOf(outcome)}`, {
    hint: outcome.status === "refused" && outcome.hint || hint,
  });
}

/** Repeats a push after a transient error. A repeat of one that was applied wins too. */
async function pushUntilAnswered(
  branch: ScratchBranch,
  updates: readonly RefUpdate[],
): Promise<PushOutcome> {
  for (let attempt = 1;; attempt++) {
    try {
      const outcome = await branch.push(updates);
      if (outcome.status !== "unknown") return outcome;
      throw new AgentqError("server-error", outcome.message, { retryable: true });
    } catch (error) {
      if (attempt === ATTEMPTS || !isAgentqError(error) || !error.retryable) throw error;
    }
    await systemClock.sleep(PAUSE_MS * attempt);
  }
}

function wordsOf(outcome: Exclude<PushOutcome, { status: "won" }>): string {
  const output = outcome.status === "refused" ? outcome.remoteOutput : "";
  return `${outcome.message}\n${output}`.trim();
}
