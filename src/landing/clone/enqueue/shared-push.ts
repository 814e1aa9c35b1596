/**
 * Lets simultaneous submits that share a state directory queue their tickets in one push.
 *
 * Submitters take turns under a kernel lock. One that has to wait leaves an offer, which is an empty file. Whoever gets
 * the turn renames the offers, and adds those submissions of the outbox to its push.
 *
 *     ID.offer ──accepted──▶ ID.accepted ──no push with it is in doubt──▶ deleted
 *
 * These files decide only who pushes. Every submitter then looks for its own submission id in the queue, and pushes by
 * itself if it is not there. So any process may die, and each submission still gets one ticket.
 */
import {
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  renameSync,
  unlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { quietly } from "../../../platform/quietly.ts";
import { stateOf } from "../outbox/state.ts";
import { hashObject } from "../../../git/objects/oid.ts";
import { openRepository, type Repository } from "../../../git/repository/repository.ts";
import { lockOpen } from "../../../platform/fs/flock.ts";
import { makeBelow } from "../../../platform/fs/make-below.ts";
import { isForQueue, isInView } from "../outbox/matching.ts";
import { draftOf, type SubmissionRecord } from "../outbox/submissions.ts";
import type { OtherSubmission } from "./enqueue.ts";
import type { SubmitOptions } from "./submit-types.ts";

/** After this many milliseconds without the turn, a submitter pushes by itself. */
const MAX_WAIT_MS = 20_000;
const POLL_MS = 20;
/** The most submissions that one push takes along. */
const MAX_OTHERS = 63;

const [OFFER, ACCEPTED] = [".offer", ".accepted"];

export interface PushTurn {
  /** Whether a snapshot from before the turn may lack tickets that matter to this push. */
  needsSnapshot: boolean;
  /** Whether another process may have pushed this submission, and whether such a push may still be applied. */
  carried: "no" | "perhaps" | "in doubt";
  /** Waits until this process may push, or another one has pushed for it. Throws only if it is interrupted. */
  wait(): Promise<void>;
  /** The accepted submissions whose submitters still wait. */
  others(): readonly OtherSubmission[];
  /** Gives up the turn. `isInDoubt` says that a push with the others may still be applied. */
  end(isInDoubt: boolean): void;
}

type TurnOptions = Pick<SubmitOptions, "submissions" | "clock" | "signal">;

export function createPushTurn(
  stateDirectory: string,
  record: SubmissionRecord,
  { submissions, clock, signal }: TurnOptions,
): PushTurn {
  const queueId = hashObject(
    "blob",
    new TextEncoder().encode(`${record.url} ${record.namespace} ${record.branch}`),
  );
  const directory = join(stateDirectory, "pushes", queueId.slice(0, 16));
  const pathOf = (submission: string, state: string): string => join(directory, submission + state);
  const accepted: { record: SubmissionRecord; clone: Repository | null }[] = [];
  let fd: number | undefined;

  /** Returns true if this process has the turn. */
  async function offerAndWait(lock: () => boolean | null): Promise<boolean> {
    const [offer, taken] = [OFFER, ACCEPTED].map((state) => pathOf(record.submission, state));
    if (!quietly(() => writeFileSync(offer!, ""))) return false;
    turn.needsSnapshot = true;
    const end = clock.monotonic() + MAX_WAIT_MS;
    try {
      while (clock.monotonic() < end && (existsSync(offer!) || existsSync(taken!))) {
        if (lock()) return true;
        await clock.sleep(POLL_MS, signal);
      }
      return false;
    } finally {
      if (!quietly(() => unlinkSync(offer!))) {
        turn.carried = quietly(() => unlinkSync(taken!)) ? "in doubt" : "perhaps";
      }
    }
  }

  async function acceptOffers(): Promise<void> {
    const names = readdirSync(directory);
    if (names.length === 0) return;
    const records = await submissions.list({ undelivered: true });
    for (const name of names) {
      const other = records.find(({ submission }) => name.startsWith(`${submission}.`));
      const path = join(directory, name);
      if (other === undefined) quietly(() => unlinkSync(path));
      else if (name.endsWith(OFFER) && accepted.length < MAX_OTHERS && mayCarry(other)) {
        if (!quietly(() => renameSync(path, pathOf(other.submission, ACCEPTED)))) continue;
        accepted.push({ record: other, clone: null });
        turn.needsSnapshot = true;
      }
    }
    accepted.sort((a, b) => a.record.submittedAt - b.record.submittedAt);
    for (const one of accepted) quietly(() => one.clone = openRepository(one.record.repository));
  }

  const mayCarry = (other: SubmissionRecord): boolean =>
    stateOf(other) === "sending" && isInView(other) && isForQueue(other, record);

  const turn: PushTurn = {
    needsSnapshot: false,
    carried: "no",
    async wait() {
      quietly(() => {
        makeBelow(stateDirectory, directory, 0o700);
        fd = openSync(directory, "r");
      });
      const lock = () => fd === undefined ? null : lockOpen(fd, "exclusive");
      const isFree = lock();
      if (isFree === null || !(isFree || await offerAndWait(lock))) return;
      // Without the others, this push is still right.
      await acceptOffers().catch(() => {});
    },
    others: () =>
      accepted.flatMap(({ record, clone }) =>
        clone && existsSync(pathOf(record.submission, ACCEPTED)) && stateOf(record) === "sending"
          ? [{ draft: draftOf(record), since: record.since ?? null, objects: clone.objects }]
          : []
      ),
    end(isInDoubt) {
      for (const { record, clone } of accepted.splice(0)) {
        if (!isInDoubt) quietly(() => unlinkSync(pathOf(record.submission, ACCEPTED)));
        clone?.close();
      }
      if (fd !== undefined) closeSync(fd);
      fd = undefined;
    },
  };
  return turn;
}
