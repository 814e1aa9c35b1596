/** Identifies the files in a directory that belong to a v1 queue, so that other files are not taken for messages. */
import { type Dirent, readdirSync } from "node:fs";
import { join } from "node:path";
import { errnoOf, ioError } from "../../platform/fs/durable.ts";
import { nodeFiles } from "../../platform/fs/files.ts";
import { FILE_MODE } from "../layout.ts";
import { FAILED, isPrivate, isWrittenByV1, MANIFEST, TEMPORARY } from "./detect.ts";

export const MESSAGE = /\.(?:json|processing|delivered)$/;
/** The names of fs-safe's internal files. */
const OWN = /^\.fs-safe-/;

export interface V1Contents {
  /** Whether the directory is already a queue: it has a v1 message, a v1 lock or a private dead-letter directory. */
  readonly isQueue: boolean;
  /** The file names of its messages. */
  readonly messages: readonly string[];
  /** The name of an entry that v1 did not create, preferably one that is not hidden, or null if there is none. */
  readonly foreign: string | null;
}

/**
 * Examines a directory, which may be missing, without changing it. If it holds only files named like messages and one
 * has v1's permissions, they all belong to the queue. If it holds other files too, only those written by v1 do.
 */
export function v1Contents(directory: string): V1Contents {
  const entries = entriesOf(directory);
  const byV1 = (name: string) => isWrittenByV1(nodeFiles, join(directory, name));
  const candidates: string[] = [];
  const foreign: string[] = [];
  let own = false;
  for (const entry of entries) {
    const { name } = entry;
    if (OWN.test(name)) own = true;
    else if (TEMPORARY.test(name)) continue;
    else if (entry.isDirectory()) {
      if (name === FAILED && isPrivate(nodeFiles, join(directory, name))) own = true;
      if (name.startsWith(".")) foreign.push(name);
    } else if (!MESSAGE.test(name) || name.startsWith(".")) foreign.push(name);
    else if (MANIFEST.test(name) && !byV1(name)) foreign.push(name);
    else candidates.push(name);
  }
  const messages = foreign.length === 0 ? candidates : candidates.filter(byV1);
  const isQueue = own ||
    (foreign.length > 0
      ? messages.length > 0
      : messages.some((name) => isPrivateFile(join(directory, name))));
  const strange = isQueue ? foreign : [...foreign, ...candidates];
  return {
    isQueue,
    messages,
    foreign: strange.find((name) => !name.startsWith(".")) ?? strange[0] ?? null,
  };
}

/** Lists a directory, which may be missing. */
export function entriesOf(directory: string): Dirent[] {
  try {
    return readdirSync(directory, { withFileTypes: true });
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return [];
    throw ioError("list", directory, error);
  }
}

function isPrivateFile(path: string): boolean {
  const stat = nodeFiles.lstat(path);
  return stat?.kind === "file" && (!nodeFiles.hasModes || stat.mode === FILE_MODE);
}
