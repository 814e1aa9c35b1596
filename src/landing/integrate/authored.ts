/** Reads the author and message of a commit for use in a new one, which is always written in UTF-8. */
import { Buffer, isUtf8 } from "node:buffer";
import { type Commit, commitMessage } from "../../git/objects/commit.ts";

export interface Authored {
  /** The identity line, as a byte string. */
  readonly author: string;
  readonly message: string;
}

/** The author and message of a commit, converted from its encoding. */
export function authored(commit: Commit): Authored {
  const isDeclared = commit.headers.some(({ name }) => name === "encoding");
  // Like git, assume Latin-1 if no encoding is declared and the bytes are not UTF-8.
  const decode = (bytes: Uint8Array): string =>
    isDeclared
      ? commitMessage({ ...commit, message: bytes })
      : Buffer.from(bytes).toString(isUtf8(bytes) ? "utf8" : "latin1");
  return {
    author: Buffer.from(decode(Buffer.from(commit.author, "latin1"))).toString("latin1"),
    message: decode(commit.message),
  };
}
