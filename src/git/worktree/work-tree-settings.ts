/** The parts of the configuration that say how a work tree's files relate to the index. */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { join } from "node:path";
import { createHash } from "../../platform/hash.ts";
import { type AttributeFiles, type AttributeLookup, attributeLookup } from "../paths/attributes.ts";
import type { GitConfig } from "../config/config.ts";
import { quoteConfig } from "../config/config-file.ts";
import { systemFiles } from "../config/installed-git.ts";
import type { EolSettings } from "../paths/eol.ts";
import type { StatTrust } from "../index/file-stat.ts";
import { type IgnoreFiles, ignoreLookup, type IgnoreRules } from "../paths/ignore.ts";
import type { Repository } from "../repository/repository.ts";
import { isFileMode, isTreeMode, parseTree } from "../objects/tree.ts";
import type { TreeLeaf } from "../index/tree-leaves.ts";
import type { ObjectReader, Oid } from "../types.ts";
import { readRegularFile, withFile } from "../files.ts";

export interface WorkTreeSettings {
  /** core.fileMode: whether the executable bit on disk is trusted. */
  readonly fileMode: boolean;
  /** core.symlinks: if false, a link is written as a regular file that contains its target. */
  readonly symlinks: boolean;
  /** core.ignoreCase. */
  readonly ignoreCase: boolean;
  readonly trust: StatTrust;
  readonly eol: EolSettings;
}

/** @throws `config-invalid` */
export function workTreeSettings(config: GitConfig): WorkTreeSettings {
  const windows = process.platform === "win32";
  const flag = (key: string, otherwise: boolean) => config.getBoolean(key) ?? otherwise;
  const autocrlf = /^input$/i.test(config.get("core.autocrlf") ?? "")
    ? "input"
    : flag("core.autocrlf", false);
  const eol = config.get("core.eol")?.toLowerCase();
  return {
    fileMode: flag("core.fileMode", !windows),
    symlinks: flag("core.symlinks", !windows),
    ignoreCase: flag("core.ignoreCase", false),
    trust: {
      ctime: flag("core.trustCtime", true),
      full: config.get("core.checkStat")?.toLowerCase() !== "minimal",
    },
    eol: { autocrlf, eol: eol === "lf" || eol === "crlf" ? eol : windows ? "crlf" : "lf" },
  };
}

const OF_FILES = /^core\.(autocrlf|eol|symlinks|filemode|ignorecase|attributesfile|excludesfile)$/;

/**
 * Returns `[core]` lines that copy this worktree's own file settings (`git config --worktree`) to another worktree.
 * Other settings are not copied, because they may be secret or refer to this work tree.
 */
export function ownFileSettings(config: GitConfig): string {
  return config.entries().filter(({ key, level }) => level === "worktree" && OF_FILES.test(key))
    .map(({ key, value }) =>
      `\t${key.slice("core.".length)}${value === null ? "" : ` = ${quoteConfig(value)}`}\n`
    )
    .join("");
}

/**
 * Returns a digest of all settings outside the tree that affect how a blob is written. If it has changed since a file
 * was written, the file's stat data does not prove that the file is correct.
 */
export function conversionDigest(
  repository: Pick<Repository, "commonDir" | "config">,
): string {
  const { symlinks, eol, fileMode, ignoreCase } = workTreeSettings(repository.config);
  const digest = createHash("sha256").update(
    JSON.stringify({ symlinks, eol, fileMode, ignoreCase }),
  );
  for (const content of outsideAttributes(repository)) {
    digest.update(content === null ? "-" : `${content.length}:`).update(content ?? "");
  }
  return digest.digest("hex");
}

/** Reads info/attributes, core.attributesFile and the system-wide attributes file. */
function outsideAttributes(
  { commonDir, config }: Pick<Repository, "commonDir" | "config">,
): [info: Uint8Array | null, global: Uint8Array | null, system: Uint8Array | null] {
  const { env } = process;
  const noSystem = /^(?:1|true|yes|on)$/i.test(env.GIT_ATTR_NOSYSTEM ?? "");
  return [
    readRegularFile(join(commonDir, "info", "attributes")),
    readUserFile(config, "core.attributesFile", "attributes", env),
    noSystem ? null : readRegularFile(systemFiles("gitattributes", env).at(-1)!),
  ];
}

/** Creates an attribute lookup from `files`, info/attributes, core.attributesFile and the system-wide file. */
export function repositoryAttributes(
  repository: Pick<Repository, "commonDir" | "config">,
  files: AttributeFiles,
): AttributeLookup {
  const [info, global, system] = outsideAttributes(repository);
  return attributeLookup({
    files,
    info,
    global,
    system,
    ignoreCase: repository.config.getBoolean("core.ignoreCase") ?? false,
  });
}

/** Creates an ignore lookup from `files`, info/exclude and core.excludesFile. */
export function repositoryIgnores(
  repository: Pick<Repository, "commonDir" | "config">,
  files: IgnoreFiles,
): IgnoreRules {
  const { commonDir, config } = repository;
  return ignoreLookup({
    files,
    info: readRegularFile(join(commonDir, "info", "exclude")),
    global: readUserFile(config, "core.excludesFile", "ignore", process.env),
    ignoreCase: config.getBoolean("core.ignoreCase") ?? false,
  });
}

/** A repository's info/attributes or info/exclude; null where it holds only comments, as git's template does. */
export function infoRules(
  { commonDir }: Repository,
  name: "attributes" | "exclude",
): Uint8Array | null {
  const content = readRegularFile(join(commonDir, "info", name));
  return content && /^[^#\r\n]/m.test(Buffer.from(content).toString("latin1")) ? content : null;
}

/** Reads the file that the setting `key` names, or by default `name` in the user's git configuration directory. */
export function readUserFile(
  config: GitConfig,
  key: string,
  name: string,
  env: Readonly<Record<string, string | undefined>>,
): Uint8Array | null {
  const configured = config.getPath(key);
  if (configured !== null) return configured === "" ? null : readRegularFile(configured);
  if (env.XDG_CONFIG_HOME) return readRegularFile(join(env.XDG_CONFIG_HOME, "git", name));
  return env.HOME ? readRegularFile(join(env.HOME, ".config", "git", name)) : null;
}

/** Reads each directory's `.gitattributes` (or `name`) from a tree. Subtrees are read on demand. */
export function treeFiles(
  objects: ObjectReader,
  tree: Oid,
  name = ".gitattributes",
): AttributeFiles {
  const trees = new Map<string, Oid | null>([["", tree]]);
  const treeOf = (directory: string): Oid | null => {
    const known = trees.get(directory);
    if (known !== undefined) return known;
    const slash = directory.lastIndexOf("/");
    const parent = treeOf(directory.slice(0, Math.max(slash, 0)));
    const entry = parent === null ? undefined : find(objects, parent, directory.slice(slash + 1));
    const oid = entry !== undefined && isTreeMode(entry.mode) ? entry.oid : null;
    trees.set(directory, oid);
    return oid;
  };
  return (directory) => {
    const oid = treeOf(directory);
    const entry = oid === null ? undefined : find(objects, oid, name);
    return entry !== undefined && isFileMode(entry.mode) ? objects.read(entry.oid).data : null;
  };
}

function find(objects: ObjectReader, tree: Oid, name: string) {
  return parseTree(objects.read(tree).data, tree).find((entry) => entry.path === name);
}

/** Like {@link treeFiles}, but reads from a list of files, such as an index or an expanded tree. */
export function leafFiles(
  objects: ObjectReader,
  leaves: readonly TreeLeaf[],
  name = ".gitattributes",
): AttributeFiles {
  const found = new Map<string, Oid>();
  for (const { path, mode, oid } of leaves) {
    if (!path.endsWith(name) || !isFileMode(mode)) continue;
    if (path === name) found.set("", oid);
    else if (path.endsWith("/" + name)) found.set(path.slice(0, -name.length - 1), oid);
  }
  return (directory) => {
    const oid = found.get(directory);
    return oid === undefined ? null : objects.read(oid).data;
  };
}

/** Like {@link treeFiles}, but reads from the work tree. A symbolic link counts as no file. */
export function workTreeFiles(workTree: string, name = ".gitattributes"): AttributeFiles {
  const flags = fs.constants.O_RDONLY | (fs.constants.O_NOFOLLOW ?? 0);
  return (directory) => {
    try {
      const path = join(workTree, Buffer.from(directory, "latin1").toString("utf8"), name);
      // Most directories have none, and an exception costs far more than this call.
      if (!fs.existsSync(path)) return null;
      return withFile(path, flags, (fd) => fs.readFileSync(fd));
    } catch {
      return null;
    }
  };
}

/** Reads from `first`, and falls back to `second` if it has no file. */
export function eitherFiles(first: AttributeFiles, second: AttributeFiles): AttributeFiles {
  return (directory) => first(directory) ?? second(directory);
}
