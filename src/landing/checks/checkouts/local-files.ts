/** Gives checks the ignored files of the lander's clone that `localFiles` names, such as `.env`. */
import fs from "node:fs";
import { basename, dirname, join } from "node:path";
import { attempt } from "../../../errors.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { ObjectReader, Oid } from "../../../git/types.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import { writingTo } from "../../../platform/fs/durable.ts";
import { decodeSavedText } from "../../../platform/text.ts";
import { secretsIn } from "../../../secrets/known-secrets.ts";
import { branchConfigAt, readBranchConfig } from "../../settings/branch-config.ts";
import { ignoredPaths } from "./ignored-paths.ts";
import { quietly } from "../../../platform/quietly.ts";

export interface LocalFile {
  /** From the top of the checkout. */
  readonly path: string;
  /** The file in the clone. */
  readonly source: string;
}

const MAX_BYTES = 1024 * 1024;
/** A name and its value in the syntax of `.env`, INI, YAML or JSON. A value may hold further names. */
const ASSIGNMENT =
  /(?<![\w-])([\w-]+)["']?[ \t]*[=:][ \t]*(?=(?:"([^"]*)"|'([^']*)'|([^\s{[].{0,4096})))/g;

/** The files that the tree under test asks for, and the secrets in them. @throws `object-missing` */
export function localFilesOfRun(
  clone: Repository | null,
  objects: ObjectReader,
  { tree, base }: { readonly tree: Oid; readonly base: Oid | null },
): { files: LocalFile[]; warnings: string[]; secrets: string[] } {
  const { localFiles = [], secrets } = readBranchConfig(objects, tree);
  if (localFiles.length === 0) return { files: [], warnings: [], secrets: [] };
  const branch = branchConfigAt(objects, base);
  const wanted = localFiles
    // Where a sandbox may hide the clone, a ticket cannot ask for more than the branch does.
    .filter((path) => branch.sandbox.length === 0 || branch.localFiles?.includes(path))
    // What was committed must be checked as it is.
    .filter((path) => treePaths(objects).at(tree, byteString(path)).mode === 0);
  const found = findLocalFiles(clone, wanted);
  return {
    ...found,
    secrets: secretsOfFiles(found.files, [...secrets.variables, ...branch.secrets.variables]),
  };
}

/** Looks in the lander's worktree, and then in the clone's main one. Each missing file gets a warning. */
export function findLocalFiles(
  clone: Repository | null,
  paths: readonly string[],
): { files: LocalFile[]; warnings: string[] } {
  const files: LocalFile[] = [];
  const warnings: string[] = [];
  const tops = paths.length > 0 && clone?.workTree
    ? [clone.workTree, ...basename(clone.commonDir) === ".git" ? [dirname(clone.commonDir)] : []]
    : [];
  const places = [...new Set(tops)].map((top) => ({ top, isIgnored: ignoredPaths(clone!, top) }));
  for (const path of paths) {
    const place = places.find(({ top, isIgnored }) =>
      isIgnored(path) && isSmallFile(join(top, path)) && hasPlainFolders(top, path)
    );
    if (place) files.push({ path, source: join(place.top, path) });
    else {
      warnings.push(
        `checks run without ${path}: "localFiles" names it, but the lander's clone has no such ignored file of at most 1 MiB`,
      );
    }
  }
  return { files, warnings };
}

function isSmallFile(path: string): boolean {
  const stat = attempt(() => fs.statSync(path));
  return stat?.isFile() === true && stat.size <= MAX_BYTES &&
    quietly(() => fs.accessSync(path, fs.constants.R_OK));
}

/** Whether each folder on the way is real or missing. A committed link could lead anywhere. */
function hasPlainFolders(top: string, path: string): boolean {
  const folder = dirname(path);
  if (folder === ".") return true;
  return hasPlainFolders(top, folder) &&
    fs.lstatSync(join(top, folder), { throwIfNoEntry: false })?.isDirectory() !== false;
}

/** The values in the files that would count as secrets if they were environment variables. */
export function secretsOfFiles(
  files: readonly LocalFile[],
  variables: readonly string[],
): string[] {
  return files.flatMap(({ source }) => {
    const text = decodeSavedText(fs.readFileSync(source));
    return [...text.matchAll(ASSIGNMENT)].flatMap(
      ([, name, double, single, plain]) => {
        const value = double ?? single ?? plain!.replace(/\s#.*/, "");
        return [...secretsIn({ [name!]: value }, [], variables)];
      },
    );
  });
}

/** Replaces any earlier copies. @throws `io-error` */
export function copyLocalFiles(checkout: string, files: readonly LocalFile[] = []): void {
  removeLocalFiles(checkout, files);
  for (const { path, source } of files.filter(({ path }) => hasPlainFolders(checkout, path))) {
    const target = join(checkout, path);
    writingTo(target, () => {
      fs.mkdirSync(dirname(target), { recursive: true });
      const mode = fs.statSync(source).mode & 0o100 | 0o600;
      fs.writeFileSync(target, fs.readFileSync(source), { flag: "wx", mode });
    });
  }
}

/** The next run in the checkout may be another clone's. It never throws. */
export function removeLocalFiles(checkout: string, files: readonly LocalFile[] = []): void {
  for (const { path } of files) {
    // If this fails, it is gone, or the next checkout removes it as an untracked file.
    quietly(() =>
      hasPlainFolders(checkout, path) && fs.rmSync(join(checkout, path), { recursive: true })
    );
  }
}
