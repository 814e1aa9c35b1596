/** Writes a line of verdicts as results: first as messages, then as entries of `done` or `early`. */
import { Buffer } from "node:buffer";
import type { Oid, RefUpdate } from "../../../git/types.ts";
import { numberOf, type ResultEntry } from "../../queue/chain/chain.ts";
import { chainCommit, genesisOf, type NewCommit } from "../../queue/chain/chain-commit.ts";
import { newestResult } from "../../queue/chain/early.ts";
import { listsAfter } from "../../queue/chain/lists.ts";
import { NO_TIP, type Result } from "../../queue/chain/messages.ts";
import { earlyRef } from "../../queue/chain/names.ts";
import type { Snapshot } from "../../queue/chain/snapshot.ts";
import { lastLanded } from "../../queue/lease/branch-state.ts";
import { recentAfter, recentAt } from "../train/recent.ts";
import { withPastRuns } from "./records/past-runs.ts";
import { type Evaluated, resultMessage } from "./result.ts";
import type { Session } from "./session.ts";
import type { Work } from "./view.ts";

/** What the results of one announcement may take up in a lock entry, in bytes. */
const ANNOUNCED_BYTES = 128 * 1024;

/** Whether the result reached the branch before, and is only being copied to `done`. */
export const isCopy = ({ agentq }: Result): boolean => agentq?.overtook !== undefined;

/** Each result records its own step. `sealed` has the commit of each ticket that lands now. */
export async function messagesOf(
  session: Session,
  { snapshot, work }: { snapshot: Snapshot; work: Pick<Work, "config"> | null },
  line: readonly Evaluated[],
  sealed: readonly Oid[],
): Promise<Result[]> {
  const { queue, options: { clock, me, signal } } = session;
  const before = await lastLanded(queue.chains, newestResult(snapshot), signal);
  const commits = [...sealed];
  const full = work?.config.batch ?? Infinity;
  let batch = Math.min(full, snapshot.done?.message.agentq?.batch || full);
  let previous: Oid | null = null;
  return (await withPastRuns(session, snapshot, line)).map((one) => {
    const { verdict } = one;
    const tip = verdict.kind === "recovered" ? verdict.tip : previous ?? snapshot.tip ?? NO_TIP;
    const from = verdict.kind === "landed" && previous ? snapshot.tip ?? NO_TIP : undefined;
    let landed: Oid | null = null;
    // A ticket's own failure halves the batch size, and each landing adds one to it.
    if (verdict.kind === "refused" && verdict.blame && !verdict.broken) {
      batch = Math.ceil(batch / 2);
    }
    if (verdict.kind === "landed") [landed, batch] = [commits.shift()!, Math.min(full, batch + 1)];
    if (verdict.kind === "recovered") landed = verdict.landed;
    if (verdict.kind === "copy" && !isCopy(verdict.result)) {
      [landed, batch] = [verdict.result.landed ?? null, verdict.result.agentq?.batch ?? full];
    }
    previous = landed ?? previous;
    return resultMessage({
      ...{ ...one, tip, landed, from, lander: me, endedAt: clock.wall() },
      ...(batch < full && { batch }),
      lastLanded: previous ?? before,
    });
  });
}

/** The results, shortened where they would not fit in an announcement. */
export function fitted(results: readonly Result[]): Result[] {
  const share = Math.floor(ANNOUNCED_BYTES / results.length);
  const few = (list?: string[]) => list?.slice(0, share >> 11).map((text) => text.slice(0, 200));
  return results.map((result) => {
    if (Buffer.byteLength(JSON.stringify(result)) <= share) return result;
    const { files, report, agentq } = result;
    const { warnings, drops, accepts, flaky, flakyTests } = agentq!;
    const lists = {
      warnings: few(warnings),
      drops: few(drops),
      accepts: few(accepts),
      flaky: few(flaky),
      flakyTests: few(flakyTests),
      otherRuns: agentq!.otherRuns?.map((run) => ({
        ...run,
        tasks: undefined,
        command: undefined,
      })),
    };
    const shortened = { files: few(files), regions: [], report: report?.slice(-share / 4) };
    return {
      ...result,
      ...shortened,
      agentq: { ...agentq!, ...lists, verify: null, commands: undefined },
    };
  });
}

/** Appends the results to `done`, or a result that is out of order to `early`. */
export async function entriesOf(
  { queue: { chains, names, format }, options: { clock, signal } }: Session,
  snapshot: Snapshot,
  results: readonly Result[],
): Promise<{ update: RefUpdate; commits: NewCommit[]; entries: ResultEntry[] }> {
  const isEarly = results[0]!.ticket !== snapshot.next;
  const old = isEarly ? snapshot.earlyHead ?? null : snapshot.doneHead;
  const commits = old === null ? [await genesisOf("done", clock.wall(), format)] : [];
  const entries: ResultEntry[] = [];
  for (const result of results) {
    const uncopied = [...snapshot.early ?? [], ...entries].map((
      entry,
    ) => [numberOf(entry), entry.oid]);
    const before = entries.at(-1) ?? snapshot.done;
    const links = isEarly ? { overtook: snapshot.next, sequence: uncopied.length, uncopied } : {
      recent: recentAfter(recentAt(before?.message), result),
      ...await listsAfter(chains, "done", before, signal),
    };
    const message = { ...result, agentq: { ...result.agentq, ...links } };
    const parents = [commits.at(-1)?.oid ?? old!, result.landed ?? []].flat();
    commits.push(await chainCommit(parents, message, clock.wall() / 1000));
    entries.push(await chains.remember("done", commits.at(-1)!));
  }
  return {
    update: { ref: isEarly ? earlyRef(names) : names.done, old, new: commits.at(-1)!.oid },
    commits,
    entries,
  };
}
