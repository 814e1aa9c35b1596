/** The throw-away branch of `self-test --origin`: its names, its first commit, and access to its refs. */
import { join } from "node:path";
import { AgentqError, isAgentqError } from "../../../../src/errors.ts";
import { type GitConfig, openConfig } from "../../../../src/git/config/config.ts";
import { treeOf } from "../../../../src/git/objects/commit.ts";
import { parseTree } from "../../../../src/git/objects/tree.ts";
import { initRepository } from "../../../../src/git/repository/init.ts";
import { openRepository } from "../../../../src/git/repository/repository.ts";
import { openOrigin } from "../../../../src/git/transport/origin.ts";
import type { Oid, Origin, PushOutcome, RefUpdate } from "../../../../src/git/types.ts";
import {
  identityLine,
  initialSettings,
  queueNames,
} from "../../../../src/landing/client/commands/diagnosis.ts";
import { randomBytes } from "../../../../src/platform/hash.ts";
import type { Context } from "../../../context.ts";
import { writeFirstCommit } from "../../scratch-agents.ts";

export interface ScratchBranch {
  /** The origin's URL without credentials. */
  readonly url: string;
  /** The remote's name, or else `url`. */
  readonly remote: string;
  /** The user's git configuration. */
  readonly config: GitConfig;
  readonly name: string;
  readonly ref: string;
  /** What the refs of its queue start with. */
  readonly prefix: string;
  /** A commit without parents, and the identity line of its author. */
  readonly first: Oid;
  readonly author: string;
  /** Lists the branch and the refs of its queue, and no others. */
  refs(): Promise<Map<string, Oid>>;
  push(updates: readonly RefUpdate[]): Promise<PushOutcome>;
  /** Downloads a commit, and lists its files. */
  filesOf(commit: Oid): Promise<string[]>;
}

/** The branch's check fails if this file exists. */
export const BROKEN_FILE = "broken.txt";
/** If this variable is set, the check creates the file that it names, and hangs. */
export const HANG_VARIABLE = "SELF_TEST_STARTED";

const CHECK = `if [ -n "$${HANG_VARIABLE}" ]; then : >"$${HANG_VARIABLE}"; sleep 600; fi; ` +
  `[ ! -e ${BROKEN_FILE} ]`;

const RATE_LIMIT_MS = 120_000;

/** Reads the origin, and changes nothing in it. @throws `usage`, `branch-unknown`, and the errors of the origin */
export async function planScratchBranch(
  context: Context,
  directory: string,
): Promise<ScratchBranch> {
  const { remote, namespace, signal } = context;
  const name = `agentq-self-test-${randomBytes(6).toString("hex")}`;
  const ref = queueNames(namespace, name).branch;
  const prefix = `${namespace}/${name}/`;
  const origin = await context.origin();
  await assertTestable(origin, signal);

  const clone = context.repositoryOrNull();
  const config = clone?.config ?? openConfig({ repository: null });
  const format = await origin.objectFormat?.(signal) ?? undefined;
  const seed = openRepository(
    initRepository(join(directory, "seed.git"), { bare: true, branch: name, format }),
  );
  context.defer(() => seed.close());
  const { objects } = seed;
  const author = authorOf(config);
  const settings = initialSettings({ verify: [{ run: CHECK }] }, null, true);
  const files = { "agentq.json": `${JSON.stringify(settings, null, 2)}\n` };

  /** Reconnects each time, because Ctrl-C also ends an ssh program that this process has started. */
  async function connected<T>(work: (origin: Origin) => Promise<T>): Promise<T> {
    const opened = await openOrigin(remote, {
      config,
      ...(clone && { base: clone.workTree ?? clone.gitDir }),
      rateLimit: { waitMs: RATE_LIMIT_MS },
      note: context.progress.warn,
    });
    return await work(opened).finally(() => opened.close());
  }

  return {
    ...{ config, name, ref, prefix, author },
    url: origin.url,
    remote: config.get(`remote.${remote}.url`) ? remote : origin.url,
    first: writeFirstCommit(seed, files, author, "test: start the self-test of agentq\n"),
    async refs() {
      const { refs } = await connected((origin) => origin.refs([ref, prefix]));
      return new Map([...refs].filter(([one]) => one === ref || one.startsWith(prefix)));
    },
    push: (updates) => connected((origin) => origin.push(updates, objects)),
    async filesOf(commit) {
      await connected((origin) => origin.fetch([commit], objects));
      const tree = treeOf(objects, commit);
      return parseTree(objects.read(tree).data, tree).map(({ path }) => path);
    },
  };
}

async function assertTestable(origin: Origin, signal: AbortSignal): Promise<void> {
  if (origin.kind === "file") {
    throw new AgentqError("usage", `--origin tests a server, but ${origin.url} is on disk`, {
      hint: "To test that disk, leave out --origin and name a directory on it.",
    });
  }
  const { refs } = await origin.refs(["refs/heads/"], signal);
  if (![...refs.keys()].some((ref) => ref.startsWith("refs/heads/"))) {
    throw new AgentqError("branch-unknown", `${origin.url} has no branch yet`, {
      hint:
        "Push your project first. A host makes the first branch its default, and then refuses to delete it.",
    });
  }
}

/** The user, if known, because a host may accept only commits by its members. */
function authorOf(config: GitConfig): string {
  try {
    return identityLine(config, "committer");
  } catch (error) {
    if (!isAgentqError(error, "identity-unknown")) throw error;
    return `agentq <agentq@localhost> ${Math.floor(Date.now() / 1000)} +0000`;
  }
}
