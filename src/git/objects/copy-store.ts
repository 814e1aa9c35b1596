/** Copies a whole object store file by file, as `git clone` does for a local path. Deltas and compression are kept. */
import fs from "node:fs";
import { errnoOf, ioError } from "../../platform/fs/durable.ts";

/**
 * Copies the loose objects and packs from the object directory `from` to `to`, which must not be in use yet.
 *
 * A concurrent `git gc` removes a file only after its objects are in a new pack. So the loose objects are copied first,
 * and the packs are listed again whenever one has vanished.
 * @throws `io-error`
 */
export async function copyObjectStore(
  from: string,
  to: string,
  pause: () => Promise<void> | undefined,
): Promise<void> {
  try {
    for (const fan of list(from, /^[0-9a-f]{2}$/, "isDirectory")) {
      fs.mkdirSync(`${to}/${fan}`, { recursive: true });
      for (const name of list(`${from}/${fan}`, /^(?:[0-9a-f]{38}|[0-9a-f]{62})$/)) {
        copy(`${fan}/${name}`);
      }
      await pause();
    }
    const copied = new Set<string>();
    for (let isComplete = false; !isComplete;) {
      isComplete = true;
      const names = new Set(list(`${from}/pack`, /^[^.].*\.(idx|pack)$/));
      for (const index of names) {
        const pack = index.replace(/\.idx$/, ".pack");
        if (pack === index || !names.has(pack) || copied.has(pack)) continue;
        if (copy(`pack/${pack}`) && copy(`pack/${index}`)) copied.add(pack);
        else isComplete = false;
        await pause();
      }
    }
  } catch (error) {
    throw errnoOf(error) === null ? error : ioError("copy objects from", from, error);
  }

  /** Copies one file. Returns false if the source no longer exists. */
  function copy(path: string): boolean {
    const { COPYFILE_EXCL, COPYFILE_FICLONE } = fs.constants;
    try {
      fs.copyFileSync(`${from}/${path}`, `${to}/${path}`, COPYFILE_EXCL | COPYFILE_FICLONE);
    } catch (error) {
      if (errnoOf(error) === "EEXIST") return true;
      if (errnoOf(error) === "ENOENT" && !fs.existsSync(`${from}/${path}`)) return false;
      throw error;
    }
    return true;
  }
}

/** Lists the matching entries. Symbolic links are skipped because they could point to any of the user's files. */
function list(
  directory: string,
  pattern: RegExp,
  kind: "isFile" | "isDirectory" = "isFile",
): string[] {
  try {
    return fs.readdirSync(directory, { withFileTypes: true })
      .filter((entry) => entry[kind]() && pattern.test(entry.name)).map(({ name }) => name);
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return [];
    throw error;
  }
}
