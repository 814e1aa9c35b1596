/** A waiting command lists the refs several times a second, and each listing would start two processes of git. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Exchange } from "./server.ts";

/** Everything that a listing depends on. It is null if the files are missing or changing. */
function stateOf(repository: string): string | null {
  try {
    const files = [
      ...readdirSync(repository, { withFileTypes: true }),
      ...readdirSync(join(repository, "refs"), { withFileTypes: true, recursive: true }),
    ].filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name));
    return files.map((path) => `${path}\0${readFileSync(path, "latin1")}`).join("\0");
  } catch {
    return null;
  }
}

/** Repeats git's own listings while the refs and the configuration of a bare repository stay the same. */
export function createListingCache(root: string) {
  const answers = new Map();
  return ({ method, url, body }: Exchange, protocol: string) => {
    const name = /^(.*)\/(info\/refs\?service=)?git-\w+-pack$/.exec(url)?.[1];
    if (!name || !(method === "GET" || body.includes("command=ls-refs"))) return null;
    const key = [url, protocol, body.toString("latin1")].join();
    const state = stateOf(join(root, name));
    if (state === null) return null;
    return {
      answer: answers.get(key)?.state === state ? answers.get(key) : null,
      store(head: object | null, body: Uint8Array) {
        if (stateOf(join(root, name)) === state) answers.set(key, { state, ...head, body });
      },
    };
  };
}
