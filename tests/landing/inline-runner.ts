/** Makes a whole workspace of a fake one that can only merge and `verify`. */
import type { Clock } from "../../src/platform/clock.ts";
import { DEFAULT_CONFIG } from "../../src/landing/settings/branch-config.ts";
import type { LocalRun, Runner, RunRequest } from "../../src/landing/checks/runs/types.ts";
import type { ReadyMerge, Workspace } from "../../src/landing/lander/workspace/workspace.ts";

/** What a workspace does that has all objects at hand, and knows no file. */
export const PLAIN_WORKSPACE = {
  isShallow: false,
  changedFiles: async () => [],
  changedTexts: async () => [],
  withLazyFetch: async (work) => work(),
  prefetch: async () => {},
  cannotPublish: async () => null,
  seal: async (_tip, merges) => ({
    commits: merges.map(({ commit }) => commit),
    objects: merges.at(-1).objects,
  }),
  closeFiles() {},
};

/** What a runner does that shares its job slots with nobody, and passes no output on. */
export const PLAIN_RUNNER = {
  setDefaultJobs() {},
  slotHolders: () => [],
  setWaiting() {},
  claimNextSlot() {},
  untilOutputPassed: async () => {},
};

interface InlineRun {
  run: LocalRun;
  ended?: Promise<void>;
  readonly stop: AbortController;
}

const CHECK = { id: "verify", command: "", timeoutMs: 0, sandbox: [], by: "ticket" } as const;

/** `verify` checks one ticket at a time and cannot check the base, so its word is final. */
export function withRunner(workspace, machine: string, clock: Clock): Workspace {
  const runs = new Map<string, InlineRun>();
  const running = () => [...runs.values()].filter(({ run }) => run.outcome === null);
  let merged: ReadyMerge[] = [];
  let count = 0;

  async function verify(
    own: InlineRun,
    { tickets, base, subject }: RunRequest,
  ): Promise<LocalRun["outcome"]> {
    const merge = merged.find(({ commit }) => commit === subject.commit)!;
    const end = await workspace.verify(tickets[0]!, base, merge, own.stop.signal);
    if (end.verdict === "left") return { kind: "left", why: end.why };
    const failed = end.verdict === "refused"
      ? { check: CHECK.id, exit: null, timedOut: false }
      : null;
    const { report, verify = null } = end;
    return { kind: "verdict", endedAt: clock.wall(), failed, flaky: [], verify, report };
  }

  async function forget(id: string): Promise<void> {
    runs.get(id)?.stop.abort();
    await runs.get(id)?.ended;
    runs.delete(id);
  }

  const runner: Runner = {
    ...PLAIN_RUNNER,
    machine,
    site: machine,
    jobs: 1,
    detached: false,
    forget,
    checksOf: async (
      { message },
    ) => [{ ...CHECK, ticket: { number: message.ticket, candidate: message.candidate } }],
    list: () => [...runs.values()].map(({ run }) => run),
    hasFreeSlot: () => running().length === 0,
    hasPassed: () => false,
    hasForgottenVerdict: () => false,
    isSubmittedHere: async () => false,
    isSubmittedOnSite: async () => false,
    skippedOf: async () => [],
    inputsOf: async () => null,
    leave: async () => void await Promise.all(running().map(({ run }) => forget(run.id))),
    async start(request) {
      const run = {
        id: String(count++),
        subject: request.subject,
        machine,
        startedAt: clock.wall(),
      };
      const own: InlineRun = { run: { ...run, outcome: null }, stop: new AbortController() };
      runs.set(run.id, own);
      own.ended = verify(own, request).catch((error) => ({ kind: "error", error }) as const)
        .then((outcome) => void (own.run = { ...run, outcome }));
      return true;
    },
    async untilEnd(ids, signal) {
      const aborted = new Promise((resolve) => signal.addEventListener("abort", resolve));
      await Promise.race([aborted, ...ids.map((id) => runs.get(id)?.ended)]);
    },
  };
  return {
    ...PLAIN_WORKSPACE,
    ...workspace,
    runner,
    config: async () => DEFAULT_CONFIG,
    async merge(...args) {
      const merge = await workspace.merge(...args);
      // The lander holds a few merges at once only while it looks behind a rejected ticket.
      if (merge.verdict === "ready") merged = [merge, ...merged].slice(0, 8);
      return merge;
    },
  };
}
