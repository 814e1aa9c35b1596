/**
 * The commits of the chains: the empty tree, the parents, one identity and a JSON message.
 * isomorphic-git parses them, and writes those with SHA-1 ids. They are made in memory
 * and pushed from there, so the clone never holds them.
 */
import { Buffer, isUtf8 } from "node:buffer";
import { readCommit, writeCommit } from "isomorphic-git";
import { AgentqError } from "../../../errors.ts";
import { serializeCommit } from "../../../git/objects/commit.ts";
import { identitySeconds } from "../../../git/objects/identity.ts";
import { isomorphicRepository } from "../../../git/objects/isomorphic.ts";
import { hashObject } from "../../../git/objects/oid.ts";
import type { ObjectFormat, ObjectReader, Oid, RawObject } from "../../../git/types.ts";
import { formatOf, OID_PATTERN, SHA1 } from "../../../git/objects/object-format.ts";
import { publishedJson } from "../../../secrets/redactor.ts";
import { type ChainName, corruptChain, type Genesis } from "./messages.ts";

export interface NewCommit {
  readonly oid: Oid;
  readonly content: Uint8Array;
}

export interface ChainCommit {
  readonly parents: readonly Oid[];
  /** The committer time. */
  readonly seconds: number;
  readonly message: string;
}

/**
 * Makes the commit of a chain entry, without secrets in its text. `seconds` is its wall time.
 * @param format must be given if the entry may be the first of its chain
 */
export async function chainCommit(
  parents: readonly Oid[],
  message: { readonly kind: string },
  seconds: number,
  format: ObjectFormat = formatOf(parents[0]),
): Promise<NewCommit> {
  const timestamp = Math.max(0, Math.floor(seconds));
  const author = { name: "agentq", email: "agentq@localhost", timestamp, timezoneOffset: 0 };
  if (format.name !== SHA1.name) {
    const identity = `${author.name} <${author.email}> ${timestamp} +0000`;
    const content = serializeCommit({
      tree: format.emptyTree,
      parents,
      author: identity,
      committer: identity,
      message: `${publishedJson(message)}\n`,
    });
    return { oid: hashObject("commit", content, format), content };
  }
  let content!: Uint8Array;
  const oid = await writeCommit({
    ...isomorphicRepository({ read: () => undefined, write: ({ data }) => content = data }),
    commit: {
      tree: format.emptyTree,
      parent: [...parents],
      author,
      committer: author,
      message: publishedJson(message),
    },
  });
  return { oid, content };
}

/** The parentless first commit of a chain. `at` is the wall time in milliseconds. */
export function genesisOf(
  chain: "queue" | "done",
  at: number,
  format: ObjectFormat = SHA1,
): Promise<NewCommit> {
  const message: Genesis = { kind: "genesis", chain };
  return chainCommit([], message, at / 1000, format);
}

/** Parses the commit of a chain entry. @throws `corrupt-chain` */
export async function parseChainCommit(
  chain: ChainName,
  oid: Oid,
  content: Uint8Array,
): Promise<ChainCommit> {
  const data = checkedBytes(chain, oid, Buffer.from(content));
  const { commit } = await readCommit({
    ...isomorphicRepository({ read: () => ({ type: "commit", data }), write: () => {} }),
    oid: hashObject("commit", data),
  });
  return { parents: commit.parent, seconds: commit.committer.timestamp, message: commit.message };
}

const LINKS = new RegExp(`^tree ${OID_PATTERN}\n(?:parent ${OID_PATTERN}\n)*(?!parent )`);
/** A continuation line that follows the links, the author or the committer. */
const STRAY_CONTINUATION =
  /^(?:(author|committer)(?: [^\n]*)?\n(?:(?!\1)(?:author|committer)(?: [^\n]*)?\n)?)? /;

/**
 * isomorphic-git accepts malformed parents and invalid UTF-8, drops carriage returns, and throws on an
 * identity without a time zone, which git accepts. This rejects the first two and removes the others.
 */
function checkedBytes(chain: ChainName, oid: Oid, content: Buffer): Uint8Array {
  const end = content.indexOf("\n\n") + 1 || content.length;
  const head = content.toString("latin1", 0, end);
  const links = LINKS.exec(head)?.[0];
  const [author, committer] = ["author", "committer"].map((name) =>
    head.split("\n").find((line) => line === name || line.startsWith(`${name} `))
  );
  if (!links || !author || !committer || STRAY_CONTINUATION.test(head.slice(links.length))) {
    throw corruptChain(chain, oid, "can't be parsed");
  }
  if (links.match(/\w+$/gm)!.some((link) => formatOf(link) !== formatOf(oid))) {
    throw corruptChain(chain, oid, "can't be parsed");
  }
  const message = content.subarray(end + 1);
  if (!isUtf8(message)) throw corruptChain(chain, oid, "has a message that is not JSON");
  const identity = `- <-> ${identitySeconds(committer)} +0000`;
  // JSON treats a tab as it treats a carriage return: as whitespace, and as an error in a string.
  const text = message.toString("utf8").replaceAll("\r", "\t");
  return Buffer.from(`${links}author ${identity}\ncommitter ${identity}\n\n${text}`);
}

const EMPTY: RawObject = { type: "tree", data: new Uint8Array(0) };

/** Looks up chain commits by id. */
export interface CommitSource {
  get(oid: Oid): Uint8Array | undefined;
}

/**
 * An object reader that serves new commits, their empty tree and the `known` chain commits. It reads everything
 * else from `behind`.
 */
export function withCommits(
  commits: readonly NewCommit[],
  behind?: ObjectReader,
  known?: CommitSource,
  format: ObjectFormat = behind?.format ?? formatOf(commits[0]?.oid),
): ObjectReader {
  const made = new Map<Oid, RawObject>([[format.emptyTree, EMPTY]]);
  for (const { oid, content } of commits) made.set(oid, { type: "commit", data: content });
  const own = (oid: Oid): RawObject | undefined => {
    const object = made.get(oid);
    if (object) return object;
    const data = known?.get(oid);
    return data && { type: "commit", data };
  };
  const missing = (oid: Oid): never => {
    throw new AgentqError("object-missing", `object ${oid} is missing`, { details: { oid } });
  };
  return {
    format,
    has: (oid) => own(oid) !== undefined || (behind?.has(oid) ?? false),
    read: (oid) => own(oid) ?? behind?.read(oid) ?? missing(oid),
    stat(oid) {
      const object = own(oid);
      if (object) return { type: object.type, size: object.data.length };
      return behind?.stat(oid) ?? missing(oid);
    },
  };
}
