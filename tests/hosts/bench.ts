/** Drives a `HostedBranch` by hand, as the lander would, with a clock that skips the pauses between requests. */
import assert from "node:assert/strict";
import { openRepository } from "../../src/git/repository/repository.ts";
import { openOrigin } from "../../src/git/transport/origin.ts";
import type { ResultEntry, TicketEntry } from "../../src/landing/queue/chain/chain.ts";
import { openQueue } from "../../src/landing/queue/chain/snapshot.ts";
import { connectHost } from "../../src/landing/lander/hosts/connect.ts";
import { openHostedBranch } from "../../src/landing/lander/hosts/hosted-branch.ts";
import { createCloneWorkspace } from "../../src/landing/lander/workspace/clone-workspace.ts";
import type { HostedBranch, Staging } from "../../src/landing/lander/workspace/hosted.ts";
import { systemClock } from "../../src/platform/clock.ts";
import { sleep } from "../e2e/harness/scenario.ts";
import { commit, git } from "../helpers/git.ts";
import { type HostedRepository, mainOf, seed } from "./hosted-repository.ts";

export const { signal } = new AbortController();

export type Bench = Awaited<ReturnType<typeof openBench>>;

export async function openBench(
  repository: HostedRepository,
  settings: object | null = {},
  files = {},
) {
  const dir = seed(repository, settings, files);
  const first = mainOf(repository);
  const clone = openRepository(dir);
  const origin = await openOrigin(repository.url, { repository: clone });
  const { queue } = await openQueue(origin, { namespace: "refs/weave", branch: "main" });
  const history = createCloneWorkspace(origin, clone, { noTicketCommands: false });
  const config = await history.config!(first, signal);
  const cleanups = [() => origin.close(), () => clone.close()];
  const warnings: string[] = [];
  const warn = (text: string): void => void warnings.push(text);
  const notices: string[] = [];
  const onProgress = (text: string): void => void notices.push(text);
  let time = 0;
  let tickets = 0;
  const clock = { ...systemClock, monotonic: () => time, wall: () => Date.now() + time };
  const caller = {
    remote: repository.url,
    branch: null,
    signal,
    rateLimitWaitMs: 0,
    progress: { warn },
    repository: () => clone,
    repositoryOrNull: () => clone,
    origin: () => Promise.resolve(origin),
    defer: (cleanup: () => void) => void cleanups.push(cleanup),
  };

  /** Commits a new file on top of `base`, and pushes it to `branch` if one is given. */
  function change(message: string, branch?: string, base = first, files?: object): string {
    git(dir, "checkout", "-q", "--detach", base);
    const oid = commit(dir, message, files ?? { [message.replace(/\W/g, "")]: "text\n" });
    if (branch) git(dir, "push", "-qf", "origin", `HEAD:refs/heads/${branch}`);
    return oid;
  }

  return {
    ...{ repository, dir, caller, queue, config, warnings, notices, change },
    skip: (ms: number): void => void (time += ms),
    /** A lock holder that knows nothing of earlier ones. */
    async holder(): Promise<HostedBranch> {
      const host = await connectHost(caller, "main", config.hosted?.host);
      return await openHostedBranch(
        { host, queue, config, history, clock, warn, onProgress },
        signal,
      );
    },
    /** A ticket, merged with main. With `branch`, it has a pull request. */
    async staging(subject: string, branch?: string, files?: object) {
      const candidate = change(subject, branch ?? `candidate-${tickets}`, first, files);
      const pr = branch ? await repository.openPull(branch) : undefined;
      const message = { ticket: tickets++, candidate, agentq: { subject, pr } };
      const ticket = { oid: candidate, seconds: 1_700_000_000, message } as TicketEntry;
      const tip = mainOf(repository);
      const merge = await history.merge(ticket, tip, signal);
      assert.ok(merge.verdict === "ready");
      const { commit, objects } = merge;
      const result = { message: { candidate, landed: commit } } as ResultEntry;
      return { tip, commit, objects, tickets: [ticket], ticket, candidate, pr: pr!, result };
    },
    poll(hosted: HostedBranch) {
      time += 100_000;
      return hosted.checks.poll(signal);
    },
    async publish({ publisher }: HostedBranch, staging: Staging): Promise<string> {
      if (publisher === null) {
        const update = { ref: "refs/heads/main", old: staging.tip, new: staging.commit };
        const { status } = await origin.push([update], await history.reading(update.new, signal));
        return { won: "published", lost: "stale", refused: "rejected", unknown: "" }[status];
      }
      for (;; await sleep(200), time += 1000) {
        const { status } = await publisher.publish(staging, signal);
        if (status !== "pending") return status;
      }
    },
    async close(): Promise<void> {
      for (const cleanup of cleanups) cleanup();
      await repository.server.close();
    },
  };
}
