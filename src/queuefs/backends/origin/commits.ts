/** Writes and reads commits that have the empty tree, and one JSON document as their message. */
import { Buffer } from "node:buffer";
import * as z from "zod/mini";
import { AgentqError } from "../../../errors.ts";
import { commitMessage, parseCommit, serializeCommit } from "../../../git/objects/commit.ts";
import { hashObject } from "../../../git/objects/oid.ts";
import type { ObjectFormat, ObjectReader, Oid, Origin, RawObject } from "../../../git/types.ts";
import { FORMAT_VERSION } from "./format.ts";

const NEWER_FORMAT = z.object({ v: z.int().check(z.gt(FORMAT_VERSION)) });

/** The commits of one push. Each is the parent of the next. */
export interface CommitWriter extends ObjectReader {
  add(document: object, authorName?: string): Oid;
  /** Gives the next commit no parent. */
  dropHistory(): void;
}

/** @param parentCommit the content of `parent`, which can then be the base of a delta */
export function createCommitWriter(
  format: ObjectFormat,
  parent: Oid | null,
  parentCommit?: Uint8Array,
): CommitWriter {
  const objects = new Map<Oid, RawObject>([[format.emptyTree, {
    type: "tree",
    data: Buffer.alloc(0),
  }]]);
  const base = parent;
  if (base && parentCommit) objects.set(base, { type: "commit", data: parentCommit });
  const signature = `<agentq@localhost> ${Math.floor(Date.now() / 1000)} +0000`;
  const read = (oid: Oid): RawObject => {
    const object = objects.get(oid);
    if (object) return object;
    throw new AgentqError("object-missing", `${oid} is not part of this push`, {
      details: { oid },
    });
  };
  return {
    format,
    read,
    has: (oid) => objects.has(oid),
    stat: (oid) => ({ type: read(oid).type, size: read(oid).data.length }),
    dropHistory() {
      parent = null;
      // The server would store a new copy of a delta's base, which would protect the old history from `git gc`.
      if (base) objects.delete(base);
    },
    add(document, authorName = "agentq") {
      const data = serializeCommit({
        tree: format.emptyTree,
        parents: parent === null ? [] : [parent],
        author: `${authorName} ${signature}`,
        committer: `agentq ${signature}`,
        message: `${JSON.stringify(document)}\n`,
      });
      parent = hashObject("commit", data, format);
      objects.set(parent, { type: "commit", data });
      return parent;
    },
  };
}

/** Reads these commits in one request. @throws `backend-busy` */
export async function readCommits(
  origin: Origin,
  oids: readonly Oid[],
  signal?: AbortSignal,
): Promise<Uint8Array[]> {
  if (oids.length === 0) return [];
  const commits = await origin.readCommits(oids, signal);
  return oids.map((oid) => {
    const commit = commits.get(oid);
    if (commit) return commit;
    throw new AgentqError(
      "backend-busy",
      `${origin.url} did not send the job queues' commit ${oid}`,
      {
        hint: "A replica of the origin may be behind. Try again.",
      },
    );
  });
}

/** @throws `backend-corrupt`, `backend-unsupported` */
export function parseDocument<T>(commit: Uint8Array, oid: Oid, schema: z.ZodMiniType<T>): T {
  let document: unknown;
  try {
    document = JSON.parse(commitMessage(parseCommit(commit, oid)));
    return schema.parse(document);
  } catch (cause) {
    const newer = NEWER_FORMAT.safeParse(document).data;
    if (newer) {
      const message =
        `the job queues have format ${newer.v}, and this version reads only format ${FORMAT_VERSION}`;
      throw new AgentqError("backend-unsupported", message, { hint: "Install a newer agentq." });
    }
    throw new AgentqError("backend-corrupt", `cannot read the job queues' commit ${oid}`, {
      cause,
      hint:
        "Another program has written to their ref. Stop the workers, and move it back to a commit that agentq wrote.",
    });
  }
}
