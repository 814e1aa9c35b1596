/**
 * The ref names of one landing queue.
 *
 * Branch names may contain slashes, so two queues can collide: branch `main/queue` needs
 * `refs/weave/main/queue/queue`, but branch `main` has `refs/weave/main/queue`. Git cannot store both, so
 * agentq reports the collision before it pushes.
 */
import { AgentqError } from "../../../errors.ts";
import { checkRefName, isRefName } from "../../../git/refs/ref-name.ts";

/** The last components of chain refs. `spec` holds the lanes (train/lanes.ts). */
export const CHAIN_WORDS = ["queue", "done", "lock", "spec"] as const;

export const LANES = 4;

/** The ref with the results of urgent tickets. It is below `spec`, which no other queue can be using. */
export const earlyRef = ({ namespace, branchName }: QueueNames): string =>
  `${namespace}/${branchName}/spec/early`;

/** The ref with the record of removed commits. See removed.ts. */
export const removedRef = ({ namespace, branchName }: QueueNames): string =>
  `${namespace}/${branchName}/spec/removed`;

/** The ref that says which refused tickets were approved, declined or given up. See decisions.ts. */
export const decisionsRef = ({ namespace, branchName }: QueueNames): string =>
  `${namespace}/${branchName}/spec/decisions`;

/** Who is repairing which task. See claims.ts. */
export const claimsRef = ({ namespace, branchName }: QueueNames): string =>
  `${namespace}/${branchName}/spec/repairs`;

/** Which old entries a reader of tasks needs. See tasks/ledger/checkpoint.ts. */
export const checkpointRef = ({ namespace, branchName }: QueueNames): string =>
  `${namespace}/${branchName}/spec/checkpoint`;

/** The branches that have a queue, according to these ref names. */
export function queuedBranches(namespace: string, refs: Iterable<string>): string[] {
  return [...refs].filter((ref) => ref.startsWith(`${namespace}/`) && ref.endsWith("/queue"))
    .map((ref) => ref.slice(namespace.length + 1, -"/queue".length));
}

/** Whoever publishes a multiple of this many results writes a checkpoint. */
export const CHECKPOINT_EVERY = 16;

export interface QueueNames {
  readonly namespace: string;
  /** Short name, `main`. */
  readonly branchName: string;
  /** `refs/heads/main` */
  readonly branch: string;
  readonly queue: string;
  readonly done: string;
  readonly lock: string;
  readonly lanes: readonly string[];
  /** The ref prefixes to request: the refs above and any that could collide with them. */
  readonly prefixes: readonly string[];
}

/**
 * Names the refs of `branchName`'s queue.
 * @throws `ref-name-invalid`, `branch-name-collision`
 */
export function queueNames(namespace: string, branchName: string): QueueNames {
  const branch = `refs/heads/${branchName}`;
  if (
    branchName === "HEAD" || branchName.startsWith("refs/heads/") || branchName === "" ||
    !isRefName(branch)
  ) {
    throw new AgentqError(
      "ref-name-invalid",
      `${JSON.stringify(branchName)} is not the name of a branch`,
      { hint: "Use the branch's short name, such as main." },
    );
  }
  const base = `${namespace}/${branchName}`;
  const [queue, done, lock] = CHAIN_WORDS.map((word) => `${base}/${word}`) as [
    string,
    string,
    string,
    string,
  ];
  if (!namespace.startsWith("refs/")) {
    throw new AgentqError(
      "ref-name-invalid",
      `the namespace ${JSON.stringify(namespace)} is not below refs/`,
      { hint: "Use a namespace such as refs/weave." },
    );
  }
  checkRefName(queue);
  for (const ref of [queue, done, lock]) {
    if (`${ref}/`.startsWith(`${branch}/`) || `${branch}/`.startsWith(`${ref}/`)) {
      throw collision(branchName, ref, branch);
    }
  }
  return {
    namespace,
    branchName,
    branch,
    queue,
    done,
    lock,
    lanes: Array.from({ length: LANES }, (_, lane) => `${base}/spec/${lane}`),
    prefixes: [
      branch,
      `${base}/`,
      ...collidingBranches(branchName).flatMap(({ above, word }) => [
        `refs/heads/${above}`,
        `${namespace}/${above}/${word}`,
      ]),
    ],
  };
}

/**
 * The branches whose chains would collide with this queue: for `a/lock/b`, branch `a`. An existing branch counts even
 * if it has no queue yet. Otherwise one misspelt submission could prevent it from ever getting one.
 */
function collidingBranches(branchName: string): { above: string; word: string }[] {
  const segments = branchName.split("/");
  return segments.flatMap((word, at) =>
    at > 0 && (CHAIN_WORDS as readonly string[]).includes(word)
      ? [{ above: segments.slice(0, at).join("/"), word }]
      : []
  );
}

/**
 * Checks that no ref in the origin collides with these names.
 * @throws `branch-name-collision`
 */
export function assertNoCollision(names: QueueNames, refs: ReadonlyMap<string, string>): void {
  for (const chain of [names.queue, names.done, names.lock]) {
    for (let slash = chain.indexOf("/", 5); slash > 0; slash = chain.indexOf("/", slash + 1)) {
      const above = chain.slice(0, slash);
      if (refs.has(above)) throw collision(names.branchName, chain, above);
    }
  }
  for (const { above } of collidingBranches(names.branchName)) {
    const taken = `refs/heads/${above}`;
    if (refs.has(taken)) throw collision(names.branchName, names.queue, taken);
  }
  for (const ref of refs.keys()) {
    for (const chain of [names.queue, names.done, names.lock]) {
      if (ref.startsWith(`${chain}/`)) throw collision(names.branchName, chain, ref);
    }
  }
}

/** The hint for an origin that hides a queue ref. */
export function hiddenHint({ namespace }: QueueNames): string {
  const other = namespace === "refs/heads/agentq" ? "refs/agentq" : "refs/heads/agentq";
  return `If the origin hides refs below ${namespace} (transfer, uploadpack or receive.hideRefs), ` +
    `change that setting, or run every agent with --namespace ${other}.`;
}

function collision(branchName: string, ours: string, theirs: string): AgentqError {
  return new AgentqError(
    "branch-name-collision",
    `the queue of branch ${
      JSON.stringify(branchName)
    } needs ${ours}, which conflicts with ${theirs}`,
    { details: { branch: branchName, ref: ours, taken: theirs } },
  );
}
