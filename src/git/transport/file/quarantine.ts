/**
 * Holds new objects while hooks inspect them, as git's receive-pack does: in `objects/tmp_objdir-incoming-…`,
 * with the real object directory as an alternate. If the push is accepted, its packs are moved over. Otherwise
 * they are discarded, and `git gc` prunes what a killed process leaves.
 */
import { mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import type { AgentqError } from "../../../errors.ts";
import { randomBytes } from "../../../platform/hash.ts";
import { fsyncDirectory } from "../../objects/loose.ts";
import { makeBelow } from "../../../platform/fs/make-below.ts";
import { cannot, codeOf } from "../../files.ts";

export interface Quarantine {
  readonly packDirectory: string;
  /** The environment variables with which hooks can read the quarantined objects. */
  readonly env: Readonly<Record<string, string>>;
  /**
   * Durably moves the packs into the real object directory and returns their new paths.
   * @throws `io-error` with errno ENOENT if `git gc --prune=now` removed the quarantine
   */
  migrate(): string[];
  discard(): void;
}

/** @param shown the object directory's real path, for hooks; `objectsDirectory` may be a held path */
export function openQuarantine(
  objectsDirectory: string,
  shown = objectsDirectory,
): Quarantine {
  const name = `tmp_objdir-incoming-${randomBytes(6).toString("hex")}`;
  const directory = `${objectsDirectory}/${name}`;
  const packDirectory = `${directory}/pack`;
  try {
    for (const path of [directory, packDirectory]) mkdirSync(path, { mode: 0o700 });
  } catch (cause) {
    throw ioError(objectsDirectory, cause);
  }
  const discard = () => rmSync(directory, { recursive: true, force: true });
  return {
    packDirectory,
    env: {
      GIT_QUARANTINE_PATH: `${shown}/${name}`,
      GIT_OBJECT_DIRECTORY: `${shown}/${name}`,
      GIT_ALTERNATE_OBJECT_DIRECTORIES: quoted(shown),
    },
    migrate() {
      const target = `${objectsDirectory}/pack`;
      let names: string[];
      try {
        makeBelow(objectsDirectory, target);
        // An index needs its pack, and a pack needs its `.keep` file.
        const order = [".keep", ".pack", ".idx"];
        const rank = (name: string) => order.findIndex((suffix) => name.endsWith(suffix));
        names = readdirSync(packDirectory).filter((name) => name.startsWith("pack-"))
          .sort((a, b) => rank(a) - rank(b));
        if (!names.some((name) => name.endsWith(".idx"))) {
          throw Object.assign(new Error("emptied"), { code: "ENOENT" });
        }
        for (const name of names) renameSync(`${packDirectory}/${name}`, `${target}/${name}`);
        fsyncDirectory(target);
      } catch (cause) {
        throw ioError(objectsDirectory, cause);
      }
      discard();
      return names.filter((name) => name.endsWith(".pack")).map((name) => `${target}/${name}`);
    },
    discard,
  };
}

/** Quotes a path for a colon-separated list such as `GIT_ALTERNATE_OBJECT_DIRECTORIES`. */
function quoted(path: string): string {
  return /[:"\n\\]/.test(path)
    ? `"${path.replace(/[\\"]/g, "\\$&").replaceAll("\n", "\\n")}"`
    : path;
}

const ioError = (path: string, cause: unknown): AgentqError =>
  cannot(`write to ${path}`, cause, { path, errno: codeOf(cause) });
