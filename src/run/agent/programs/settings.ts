/**
 * No program can load all of a project's settings from outside its directory. So it loads the clone's, and starts
 * only while those are the branch's.
 */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { join, relative } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type * as z from "zod/mini";
import { attempt } from "../../../errors.ts";
import { realPathOrNull } from "../../../git/files.ts";
import { treeOf } from "../../../git/objects/commit.ts";
import { isFileMode, isGitlinkMode, isSymlinkMode } from "../../../git/objects/tree.ts";
import { pathFromBytes } from "../../../git/paths/quote.ts";
import type { Oid } from "../../../git/types.ts";
import { RULES_FILE } from "../../../landing/settings/agent-settings.ts";
import { meaningOf } from "../../../landing/settings/meaning.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import { writingTo } from "../../../platform/fs/durable.ts";
import { inClone } from "../../clone/clones.ts";
import { workIn } from "../../clone/edits.ts";

/** The program would skip a file without failing, and so run without its rules. */
export class BrokenSettings extends Error {}

/** Returns undefined if there is no such file. @throws {BrokenSettings} */
export function readSettings<T>(
  clone: string,
  path: string,
  parse: (text: string) => unknown,
  schema: z.ZodMiniType<T>,
): T | undefined {
  if (!fs.existsSync(join(clone, path))) return undefined;
  // A parser's own message would quote the file.
  const value = attempt(() => parse(new TextDecoder().decode(fs.readFileSync(join(clone, path)))));
  if (value === undefined) throw new BrokenSettings(`${path} cannot be parsed`);
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const key = parsed.error.issues[0]!.path.join(".");
  throw new BrokenSettings(`${path} is not valid${key && ` at ${key}`}`);
}

/** Writes a file that never lands, and returns its path from the clone. */
export function writePrivate(clone: string, name: string, text: string): string {
  const path = join(".git", `agentq-${name}`);
  writingTo(join(clone, path), () => fs.writeFileSync(join(clone, path), text));
  return path;
}

/** The files of rules in one of the clone's folders. */
export const rulesIn = (clone: string, folder: string): string[] =>
  (attempt(() => fs.readdirSync(join(clone, folder))) ?? [])
    .filter((name) => RULES_FILE.test(name)).map((name) => join(folder, name));

const contains = (folder: string, path: string): boolean => `${path}/`.startsWith(`${folder}/`);

/** The paths at or below `settings` that mean something else than in `base`. Only the `edited` ones would land. */
export function changedSettings(
  clone: string,
  base: Oid | null,
  settings: readonly string[],
): Record<"edited" | "added", string[]> {
  const work = workIn(clone);
  if (work === undefined) return { edited: [...settings], added: [] };
  const root = fs.realpathSync(clone);
  // These are the targets of any links. Those outside the clone are not the job's.
  const present = settings.flatMap((path) => [path, ...rulesIn(clone, path)])
    .flatMap((path) => realPathOrNull(join(root, path)) ?? [])
    .filter((path) => contains(root, path)).map((path) => relative(root, path));
  const isSetting = (path: string): boolean =>
    [...settings, ...present].some((one) => contains(one, path) || contains(path, one));
  return inClone(clone, ({ objects }) => {
    const trees = treePaths(objects);
    const tree = base ? treeOf(objects, base) : objects.format.emptyTree;
    const inBase = (path: string) => trees.at(tree, Buffer.from(path).toString("latin1"));
    // The merge of a repair may not be committed, so a path that differs from HEAD can equal the base's.
    function differs(path: string): boolean {
      const { mode, oid } = inBase(path);
      const file = join(clone, path);
      const stat = attempt(() => fs.lstatSync(file));
      const before = mode === 0 || isGitlinkMode(mode) ? null : objects.read(oid).data;
      if (isSymlinkMode(mode) && stat?.isSymbolicLink()) {
        return !fs.readlinkSync(file, "buffer").equals(before!);
      }
      if (mode !== 0 && !isFileMode(mode) || stat?.isFile() === false) return true;
      const now = stat ? fs.readFileSync(file) : null;
      return !isDeepStrictEqual(meaningOf(path, before), meaningOf(path, now));
    }
    const committed = trees.differences(tree, work.tree).map(({ path }) => path);
    const edited = new Set([...committed, ...work.paths].map(pathFromBytes).filter(isSetting));
    // An ignored file is no edit, but the program would load it.
    const added = present.filter((path) =>
      !edited.has(path) && inBase(path).mode === 0 && fs.statSync(join(clone, path)).isFile()
    );
    return { edited: [...edited].filter(differs), added: [...new Set(added)].filter(differs) };
  });
}
