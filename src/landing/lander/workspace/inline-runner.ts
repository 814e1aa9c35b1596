/** Gives a program's own workspace, which has only `verify`, the runner that the lander works with. */
import type { Clock } from "../../../platform/clock.ts";
import { DEFAULT_CONFIG } from "../../settings/branch-config.ts";
import type { LocalRun, Runner, RunRequest } from "../../checks/runs/types.ts";
import type { ReadyMerge, Refusal, Workspace } from "./workspace.ts";

export type FullWorkspace = Workspace & Required<Pick<Workspace, "runner" | "config">> & {
  /** What `verify` returned for a failed run, if the runner is made from it. */
  refusalOf?(run: string): Refusal | undefined;
};

interface InlineRun {
  run: LocalRun;
  refusal?: Refusal;
  ended?: Promise<void>;
  readonly stop: AbortController;
}

const CHECK = { id: "verify", command: "", timeoutMs: 0, sandbox: [], by: "ticket" } as const;

/** `verify` checks one ticket at a time and cannot check the base, so its word is final. */
export function withRunner(workspace: Workspace, machine: string, clock: Clock): FullWorkspace {
  if (workspace.runner && workspace.config) return workspace as FullWorkspace;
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
    if (end.verdict === "refused") own.refusal = end;
    const failed = own.refusal ? { check: CHECK.id, exit: null, timedOut: false } : null;
    const { report, verify = null } = end;
    return { kind: "verdict", endedAt: clock.wall(), failed, flaky: [], verify, report };
  }

  async function forget(id: string): Promise<void> {
    runs.get(id)?.stop.abort();
    await runs.get(id)?.ended;
    runs.delete(id);
  }

  const runner: Runner = {
    machine,
    jobs: 1,
    detached: false,
    forget,
    checksOf: async (
      { message },
    ) => [{ ...CHECK, ticket: { number: message.ticket, candidate: message.candidate } }],
    list: () => [...runs.values()].map(({ run }) => run),
    hasFreeSlot: () => running().length === 0,
    hasPassed: () => false,
    isSubmittedHere: async () => false,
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
  const added: Partial<FullWorkspace> = {
    runner,
    refusalOf: (id) => runs.get(id)?.refusal,
    config: async (...args) => ({
      ...await workspace.config?.(...args) ?? DEFAULT_CONFIG,
      parallel: 1,
      batch: 1,
      retries: 0,
    }),
    async merge(...args) {
      const merge = await workspace.merge(...args);
      // The lander holds a few merges at once only while it looks behind a rejected ticket.
      if (merge.verdict === "ready") merged = [merge, ...merged].slice(0, 8);
      return merge;
    },
  };
  // The workspace may be an instance of a class, whose methods need their own `this`.
  return new Proxy(added as FullWorkspace, {
    get: (own, key) => Reflect.get(own, key) ?? Reflect.get(workspace, key)?.bind?.(workspace),
  });
}
