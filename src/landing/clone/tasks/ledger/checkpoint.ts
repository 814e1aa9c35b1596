/**
 * A checkpoint says which old entries a derivation has to read, and never what they mean. It is only a cache.
 * It holds no title, key or report, so that no `purge` has to know of it.
 *
 *     spec/checkpoint   … ── page "3" ── checkpoint ── page "c" ── checkpoint
 *                             ▲                         ▲           │
 *                             └─────────────────────────┴─ pages ───┘
 *
 * Its index leads from the hash of a key, an id, a commit or a ticket to related tickets. New lines stand in the
 * checkpoint itself, and move to the page of their first character when there are too many.
 */
import { hash } from "node:crypto";
import * as z from "zod/mini";
import { AgentqError, isAgentqError } from "../../../../errors.ts";
import type { Oid } from "../../../../git/types.ts";
import { groupBy } from "../../../../platform/group-by.ts";
import {
  chainCommit,
  type NewCommit,
  parseChainCommit,
} from "../../../queue/chain/chain-commit.ts";
import { count, oid } from "../../../queue/chain/message-schemas.ts";
import { MAX_MESSAGE_BYTES } from "../../../queue/chain/messages.ts";
import { checkpointRef } from "../../../queue/chain/names.ts";
import { pushOnce } from "../../../queue/chain/push.ts";
import type { Queue } from "../../../queue/chain/snapshot.ts";
import { union } from "../inherit.ts";
import type { QueueView } from "./read.ts";

const MAX_LINES = 256;
const LABEL_LENGTH = 8;

/** Each is a label, followed by a ticket's number. */
const linesSchema = z.array(z.string().check(z.regex(/^\w{8}\d{1,15}$/)));

const checkpointSchema = z.object({
  v: z.literal(1),
  /** The last ticket that it covers, with its entries in `queue` and `done`. Their ids vouch for all older ones. */
  through: z.tuple([count, oid, oid]),
  /** The ticket of the newest decision, which shows whether that ref was deleted or rewound. */
  decided: z.optional(count),
  /** The tickets that every reader needs: the entry in `queue`, and the result without its long report. */
  carried: z.array(z.object({
    entry: oid,
    reason: z.string(),
    endedAt: z.number(),
    /** Only if the ticket has another one, as after a purge. */
    candidate: z.optional(oid),
    landed: z.optional(oid),
    brokenTip: z.optional(oid),
    checksIgnored: z.optional(z.boolean()),
  })),
  pages: z.record(z.string(), oid),
  lines: linesSchema,
});

export type Checkpoint = z.infer<typeof checkpointSchema>;

const digest = (value: unknown): string =>
  hash("sha256", JSON.stringify(value)).slice(0, LABEL_LENGTH);

/** A collision only costs a read. Commits share one page, because each writer looks many of them up. */
export const LABELS = {
  ticket: (ticket: number): string => digest(ticket),
  key: (key: string): string => digest(["key", key]),
  id: (id: string): string => digest(["id", id]),
  commit: (commit: Oid): string => `x${digest(commit).slice(1)}`,
} as const;

/** The checkpoint is damaged, or belongs to other chains. */
export class UnusableCheckpoint extends Error {}

async function readAll<T>(
  { origin }: Queue,
  oids: readonly Oid[],
  schema: z.ZodMiniType<T>,
  signal?: AbortSignal,
): Promise<T[]> {
  if (oids.length === 0) return [];
  try {
    const contents = await origin.readCommits(oids, signal);
    return await Promise.all(oids.map(async (id) => {
      const { body, sum } = JSON.parse(
        (await parseChainCommit("lock", id, contents.get(id)!)).message,
      );
      if (sum !== digest(body)) throw new Error("wrong checksum");
      return schema.parse(body);
    }));
  } catch (cause) {
    // Reading the whole queue would not help against an outage.
    if (isAgentqError(cause) && cause.retryable) throw cause;
    throw new UnusableCheckpoint("it cannot be read", { cause });
  }
}

let lastRead: { readonly head: Oid; readonly checkpoint: Checkpoint } | undefined;

/** @throws {@link UnusableCheckpoint} */
export async function readCheckpoint(
  queue: Queue,
  head: Oid,
  signal?: AbortSignal,
): Promise<Checkpoint> {
  if (lastRead?.head === head) return lastRead.checkpoint;
  const [checkpoint] = await readAll(queue, [head], checkpointSchema, signal);
  lastRead = { head, checkpoint: checkpoint! };
  return checkpoint!;
}

/** Returns a function that gives the tickets under some labels. It reads each page at most once. */
export function openIndex(
  queue: Queue,
  { lines, pages }: Checkpoint,
  signal?: AbortSignal,
): (labels: readonly string[]) => Promise<number[]> {
  const unread = new Set(Object.values(pages));
  return async (labels) => {
    const needed = labels.flatMap((label) => pages[label[0]!] ?? []).filter((id) =>
      unread.delete(id)
    );
    lines = lines.concat(...await readAll(queue, needed, linesSchema, signal));
    const sought = new Set(labels);
    return lines.filter((line) => sought.has(line.slice(0, LABEL_LENGTH)))
      .map((line) => Number(line.slice(LABEL_LENGTH)));
  };
}

/**
 * Fast-forwards the ref, in a push of its own. After a lost race, the winner's checkpoint serves.
 * @throws `push-refused`, `limit-exceeded`, {@link UnusableCheckpoint}
 */
export async function pushCheckpoint(
  { queue, snapshot }: QueueView,
  checkpoint: Checkpoint,
  signal?: AbortSignal,
): Promise<void> {
  const old = snapshot.checkpointHead ?? null;
  const commits: NewCommit[] = [];
  async function add(kind: string, body: unknown): Promise<Oid> {
    const parent = commits.at(-1)?.oid ?? old;
    const message = { kind, sum: digest(body), body };
    const commit = await chainCommit(
      parent ? [parent] : [],
      message,
      Date.now() / 1000,
      queue.format,
    );
    if (commit.content.length > MAX_MESSAGE_BYTES) {
      throw new AgentqError(
        "limit-exceeded",
        `a ${kind} would have more than ${MAX_MESSAGE_BYTES} bytes`,
      );
    }
    commits.push(commit);
    return commit.oid;
  }

  const pages = { ...checkpoint.pages };
  let lines = union(checkpoint.lines);
  const largestFirst = [...groupBy(lines, (line) => line[0]!)].sort(([, a], [, b]) =>
    b.length - a.length
  );
  for (const [name, group] of largestFirst) {
    if (lines.length <= MAX_LINES) break;
    const [earlier] = await readAll(queue, pages[name] ? [pages[name]] : [], linesSchema, signal);
    pages[name] = await add("page", union(earlier, group));
    lines = lines.filter((line) => line[0] !== name);
  }
  const head = await add("checkpoint", { ...checkpoint, pages, lines });
  const updates = [{ ref: checkpointRef(queue.names), old, new: head }];
  await pushOnce(queue, { updates, commits, signal });
}
