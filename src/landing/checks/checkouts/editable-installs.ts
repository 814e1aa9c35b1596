/** Finds Python's editable installs, and what they use in a clone. python-hook.ts points them at the checkout. */
import fs from "node:fs";
import { basename, delimiter, dirname, isAbsolute, join } from "node:path";
import { attempt } from "../../../errors.ts";
import type { Env } from "../../../git/config/config-sources.ts";
import { namesIn, readText } from "../../../git/files.ts";
import { realPath } from "./checkouts.ts";

/** The files in `site-packages` that point to a project's sources. */
const EDITABLE = /\.(pth|egg-link)$|editable.*\.py$|^_[^_].*_impl.*\.py$/;
const MAX_EDITABLE_BYTES = 1024 * 1024;

const pathsIn = (directory: string, wanted = /^/): string[] =>
  namesIn(directory).filter((name) => wanted.test(name)).map((name) => join(directory, name));

const packageFolders = (prefix: string): string[] =>
  pathsIn(join(prefix, "lib"), /^(python|pypy)/)
    .flatMap((path) => pathsIn(path, /^(site|dist)-packages$/));

/**
 * The absolute paths in the editable installs of every Python that a check may start, as they are spelled there.
 * @param inactive further environments
 */
export function editableTargets(env: Env, inactive: string[]): { site: string; path: string }[] {
  return [...new Set([...pythonPrefixes(env), ...inactive])].flatMap(packageFolders).flatMap(
    (site) => {
      const words = pathsIn(site, EDITABLE).flatMap((path) =>
        readSmallFile(path).split(/[\r\n'"]/)
      );
      return [...new Set(words)].filter((word) => isAbsolute(word)).map((path) => ({ site, path }));
    },
  );
}

/** The folders that a path stands for. In its strict mode, setuptools installs a tree of links to their files. */
export function foldersBehind(path: string): string[] {
  if (!basename(path).startsWith("__editable__.")) return [path];
  const files = attempt(() => fs.readdirSync(path, { recursive: true, encoding: "utf8" })) ?? [];
  const folders = files.flatMap((file) => {
    const target = realPath(join(path, file));
    return target.endsWith(`/${file}`) ? target.slice(0, -file.length - 1) : [];
  });
  return [...new Set(folders)].filter((folder) => folder !== realPath(path));
}

function pythonPrefixes({ PATH = "", HOME = "", VIRTUAL_ENV, CONDA_PREFIX }: Env): string[] {
  const bins = PATH.split(delimiter).filter((bin) => fs.existsSync(join(bin, "python3")));
  // The shims of pyenv, asdf and mise can lead to any of their versions.
  const versions = bins.filter((bin) => basename(bin) === "shims").flatMap((bin) =>
    ["versions", "installs/python"].flatMap((folder) => pathsIn(join(dirname(bin), folder)))
  );
  const prefixes = [
    ...[VIRTUAL_ENV, CONDA_PREFIX, ...bins.map((bin) => dirname(bin)), ...versions],
    // Debian's pip installs here for the system's Python.
    bins.includes("/usr/bin") ? "/usr/local" : undefined,
    ...[join(HOME, ".local"), ...pathsIn(join(HOME, "Library/Python"))],
  ];
  return [...new Set(prefixes.flatMap((path) => path && isAbsolute(path) ? [realPath(path)] : []))];
}

function readSmallFile(path: string): string {
  const stat = attempt(() => fs.statSync(path));
  return stat?.isFile() && stat.size <= MAX_EDITABLE_BYTES ? readText(path) ?? "" : "";
}
