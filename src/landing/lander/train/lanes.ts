/**
 * Lanes carry claims and verdicts between machines when `parallel` is above 1. They are append-only
 * refs beside the three chains, `<namespace>/<branch>/spec/0` to `3`, which other clients ignore.
 *
 * A run belongs to the lane of its last ticket's number, so two machines that claim the same run race
 * for the same ref and one of them wins. The head of a lane lists all its runs whose tickets still
 * wait, so a reader needs no history. A report is too large to repeat, and gets a commit of its own.
 */
import * as z from "zod/mini";
import { isAgentqError } from "../../../errors.ts";
import type { Oid, RefUpdate } from "../../../git/types.ts";
import { type Clock, throwIfAborted } from "../../../platform/clock.ts";
import { chainCommit, type NewCommit, parseChainCommit } from "../../queue/chain/chain-commit.ts";
import { MAX_REPORT_BYTES } from "../../queue/chain/messages.ts";
import { LANES } from "../../queue/chain/names.ts";
import { pushOnce } from "../../queue/chain/push.ts";
import type { Queue, Snapshot } from "../../queue/chain/snapshot.ts";
import { type Fact, factSchema, type PostedFact } from "./facts.ts";

/** Larger entries are ignored. A writer keeps the newest runs that fit in half of this size. */
export const MAX_LANE_BYTES = 512 * 1024;

const laneSchema = z.object({
  kind: z.literal("runs"),
  v: z.literal(1),
  runs: z.array(z.unknown()),
});
const reportSchema = z.object({ kind: z.literal("report"), text: z.string() });

export const laneOf = (ticket: number): number => ticket % LANES;

export interface Lanes {
  /** The runs in all lanes whose tickets have no result yet. */
  read(snapshot: Snapshot, signal?: AbortSignal): Promise<PostedFact[]>;
  /** The report of a posted verdict. */
  report(fact: PostedFact, signal: AbortSignal): Promise<string>;
  /**
   * Replaces the lists of some lanes in one push, leased on their heads in `snapshot`.
   * @returns the snapshot with the new heads, or null if the push did not succeed
   * @throws `push-refused`
   */
  write(
    snapshot: Snapshot,
    lists: ReadonlyMap<number, readonly Fact[]>,
    options: { readonly clock: Clock; readonly signal: AbortSignal },
  ): Promise<Snapshot | null>;
}

interface Lane {
  readonly head: Oid;
  readonly runs: readonly PostedFact[];
}

/** The last well-formed entry of each lane, so that the readers of one queue parse it once. */
const parsed = new WeakMap<Queue, Lane[]>();

/** @param warn receives a sentence about each entry that is ignored */
export function openLanes(queue: Queue, warn: (text: string) => void): Lanes {
  let known: Lane[] = [];
  const shared = parsed.get(queue) ?? [];
  parsed.set(queue, shared);

  /** Reads the commits that the origin has. One bad id must not prevent reading the others. */
  async function commits(
    oids: readonly Oid[],
    signal?: AbortSignal,
  ): Promise<Map<Oid, Uint8Array>> {
    try {
      return await queue.origin.readCommits(oids, signal);
    } catch (error) {
      throwIfAborted(signal);
      if (!isAgentqError(error) || error.retryable) throw error;
      const found = new Map<Oid, Uint8Array>();
      for (const oid of oids.length > 1 ? oids : []) {
        for (const entry of await commits([oid], signal)) found.set(...entry);
      }
      return found;
    }
  }

  async function messageOf(oid: Oid, content: Uint8Array | undefined): Promise<unknown> {
    if (content === undefined || content.length > MAX_LANE_BYTES) return null;
    try {
      return JSON.parse((await parseChainCommit("lock", oid, content)).message);
    } catch {
      return null;
    }
  }

  async function load(lane: number, head: Oid, content: Uint8Array | undefined): Promise<void> {
    if (content !== undefined) queue.chains.diskCache?.put(head, new Uint8Array(content));
    const listed = laneSchema.safeParse(await messageOf(head, content)).data?.runs;
    const runs = (listed ?? []).flatMap((run) => factSchema.safeParse(run).data ?? []);
    known[lane] = { head, runs: runs.filter(({ subject }) => laneOf(subject.last) === lane) };
    if (runs.length === listed?.length) shared[lane] = known[lane];
    else warn(`ignoring a malformed or oversized verdict in ${queue.names.lanes[lane]} (${head})`);
  }

  const write: Lanes["write"] = async (snapshot, lists, { clock, signal }) => {
    const lanes = queue.names.lanes.map((_, lane) => snapshot.lanes?.[lane] ?? null);
    const made: NewCommit[] = [];
    async function append<T extends { kind: string }>(lane: number, message: T): Promise<Oid> {
      made.push(
        await chainCommit([lanes[lane] ?? []].flat(), message, clock.wall() / 1000, queue.format),
      );
      return lanes[lane] = made.at(-1)!.oid;
    }
    const updates: RefUpdate[] = [];
    const written = [...known];
    for (const [lane, facts] of lists) {
      const old = lanes[lane]!;
      const runs: PostedFact[] = [];
      for (const { local, ...fact } of facts) {
        const reportAt = local?.report &&
          await append(lane, { kind: "report", text: local.report });
        runs.push(reportAt ? { ...fact, verdict: { ...fact.verdict!, reportAt } } : fact);
      }
      while (JSON.stringify(runs).length > MAX_LANE_BYTES / 2) runs.shift();
      written[lane] = { head: await append(lane, { kind: "runs", v: 1, runs }), runs };
      updates.push({ ref: queue.names.lanes[lane]!, old, new: written[lane].head });
    }
    const pushed = await pushOnce(queue, { updates, commits: made, signal, isDeferrable: true });
    if (pushed.status !== "won") return null;
    known = written;
    for (const { oid, content } of made) {
      if (lanes.includes(oid)) queue.chains.diskCache?.put(oid, content);
    }
    return { ...snapshot, lanes };
  };

  return {
    async read({ lanes = [], next }, signal) {
      for (const [lane, head] of lanes.entries()) {
        if (shared[lane]?.head === head) known[lane] = shared[lane];
      }
      const moved = lanes.flatMap((head, lane) =>
        head === null || known[lane]?.head === head ? [] : [{ head, lane }]
      );
      const unread = moved.map(({ head }) => head).filter((head) => !queue.chains.lane(head));
      const contents = unread.length > 0 ? await commits(unread, signal) : undefined;
      for (const { head, lane } of moved) {
        await load(lane, head, contents?.get(head) ?? queue.chains.lane(head));
      }
      return lanes.flatMap((head, lane) => head === null ? [] : known[lane]!.runs)
        .filter(({ subject }) => subject.last >= next);
    },
    async report({ verdict }, signal) {
      const oid = verdict?.reportAt;
      if (oid === undefined) return "";
      const message = await messageOf(oid, (await commits([oid], signal)).get(oid));
      return reportSchema.safeParse(message).data?.text.slice(0, MAX_REPORT_BYTES) ??
        "The output of this run could not be read from the origin.";
    },
    write,
  };
}
