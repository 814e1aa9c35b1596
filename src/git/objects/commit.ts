/** Parses and serializes commits losslessly, so that a round trip preserves the object id. */
import { Buffer } from "node:buffer";
import { AgentqError } from "../../errors.ts";
import { identitySeconds } from "./identity.ts";
import { asBuffer, isOid } from "./oid.ts";
import type { ObjectReader, Oid } from "../types.ts";
import { formatOf } from "./object-format.ts";

/** A header other than tree, parent, author and committer, such as `encoding`, `gpgsig` or `mergetag`. */
export interface ExtraHeader {
  readonly name: string;
  /** Byte string; continuation lines are joined by LF. */
  readonly value: string;
}

export interface Commit {
  readonly tree: Oid;
  readonly parents: readonly Oid[];
  /** The identity line as a byte string. Parse it with {@link parseIdentity}. */
  readonly author: string;
  readonly committer: string;
  readonly headers: readonly ExtraHeader[];
  readonly message: Uint8Array;
}

/** The fields of a commit that history walks need. */
export interface CommitLinks {
  readonly tree: Oid;
  readonly parents: readonly Oid[];
  /** Committer time in seconds. */
  readonly time: number;
}

const LF = 10;
const SPACE = 32;

function corrupt(oid: Oid | undefined, what: string): AgentqError {
  return new AgentqError("repository-corrupt", `Commit ${oid ?? "(unnamed)"} ${what}.`, {
    details: oid === undefined ? {} : { oid },
  });
}

/** The length of the ids in a commit: that of its own id if it is known, or else that of its tree's. */
function digitsIn(data: Buffer, oid: Oid | undefined): number {
  return oid === undefined ? data.indexOf(LF) - "tree ".length : formatOf(oid).digits;
}

function hexOf(data: Buffer, start: number, digits: number, oid: Oid | undefined): Oid {
  const text = data.toString("latin1", start, start + digits);
  if (!isOid(text) || data[start + digits] !== LF) {
    throw corrupt(oid, "has a malformed tree or parent line");
  }
  return text;
}

/** Parses a commit's content. @throws `repository-corrupt` */
export function parseCommit(content: Uint8Array, oid?: Oid): Commit {
  const data = asBuffer(content);
  if (data.toString("latin1", 0, 5) !== "tree ") throw corrupt(oid, "does not begin with its tree");
  const digits = digitsIn(data, oid);
  const tree = hexOf(data, 5, digits, oid);
  let at = 6 + digits;
  const parents: Oid[] = [];
  while (data.toString("latin1", at, at + 7) === "parent ") {
    parents.push(hexOf(data, at + 7, digits, oid));
    at += 8 + digits;
  }
  let author: string | undefined;
  let committer: string | undefined;
  const headers: { name: string; value: string }[] = [];
  while (at < data.length && data[at] !== LF) {
    let end = data.indexOf(LF, at);
    if (end < 0) end = data.length;
    if (data[at] === SPACE) {
      const last = headers.at(-1);
      if (!last) throw corrupt(oid, "continues a header that cannot be continued");
      last.value += "\n" + data.toString("latin1", at + 1, end);
    } else {
      const line = data.toString("latin1", at, end);
      const space = line.indexOf(" ");
      const name = space < 0 ? line : line.slice(0, space);
      const value = space < 0 ? "" : line.slice(space + 1);
      if (author === undefined && name === "author") author = value;
      else if (committer === undefined && name === "committer") committer = value;
      else headers.push({ name, value });
    }
    at = end + 1;
  }
  if (author === undefined || committer === undefined) {
    throw corrupt(oid, "lacks its author or committer");
  }
  return { tree, parents, author, committer, headers, message: data.subarray(at + 1) };
}

/** Reads and parses a commit. @throws `object-missing`, `repository-corrupt` */
export function readCommit(objects: Pick<ObjectReader, "read">, oid: Oid): Commit {
  return parseCommit(objects.read(oid).data, oid);
}

/** The id of a commit's tree. @throws `object-missing`, `repository-corrupt` */
export function treeOf(objects: Pick<ObjectReader, "read">, commit: Oid): Oid {
  return readCommit(objects, commit).tree;
}

/** Serializes a commit. A string `message` is encoded as UTF-8. */
export function serializeCommit(
  commit: Omit<Commit, "headers" | "message"> & {
    readonly headers?: readonly ExtraHeader[];
    readonly message: Uint8Array | string;
  },
): Uint8Array {
  let head = `tree ${commit.tree}\n`;
  for (const parent of commit.parents) head += `parent ${parent}\n`;
  head += `author ${commit.author}\ncommitter ${commit.committer}\n`;
  for (const { name, value } of commit.headers ?? []) {
    head += `${name} ${value.replaceAll("\n", "\n ")}\n`;
  }
  const message = typeof commit.message === "string"
    ? Buffer.from(commit.message, "utf8")
    : commit.message;
  return Buffer.concat([Buffer.from(head + "\n", "latin1"), message]);
}

/** Parses only the tree, parents and committer time, for history walks. @throws `repository-corrupt` */
export function parseCommitLinks(content: Uint8Array, oid?: Oid): CommitLinks {
  const data = asBuffer(content);
  // The needed headers come first, so decoding a short prefix is enough for most commits.
  let text = data.toString("latin1", 0, Math.min(data.length, 640));
  if (!text.includes("\ncommitter ") || text.indexOf("\n", text.indexOf("\ncommitter ") + 1) < 0) {
    text = data.toString("latin1");
  }
  const digits = digitsIn(data, oid);
  const tree = text.slice(5, 5 + digits);
  if (!text.startsWith("tree ") || !isOid(tree) || data[5 + digits] !== LF) {
    throw corrupt(oid, "does not begin with its tree");
  }
  const parents: Oid[] = [];
  let at = 6 + digits;
  while (text.startsWith("parent ", at)) {
    const parent = text.slice(at + 7, at + 7 + digits);
    if (!isOid(parent) || text.charCodeAt(at + 7 + digits) !== LF) {
      throw corrupt(oid, "has a malformed parent line");
    }
    parents.push(parent);
    at += 8 + digits;
  }
  let time = 0;
  const committer = text.indexOf("\ncommitter ", at - 1);
  if (committer >= 0) {
    const end = text.indexOf("\n", committer + 1);
    time = identitySeconds(text.slice(committer, end < 0 ? text.length : end));
  }
  return { tree, parents, time };
}

/** Decodes the message according to the commit's `encoding` header, which defaults to UTF-8. */
export function commitMessage(commit: Commit): string {
  const encoding = commit.headers.find((header) => header.name === "encoding")?.value ?? "utf-8";
  try {
    return new TextDecoder(encoding.trim()).decode(commit.message);
  } catch {
    return new TextDecoder("latin1").decode(commit.message);
  }
}
