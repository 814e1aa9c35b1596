/** Lends some of the tools in a folder of the `PATH`, without the clone's sources or packages beside them. */
import fs from "node:fs";
import { dirname, join } from "node:path";
import { namesIn } from "../../../git/files.ts";
import { findShell } from "../../../platform/process/shell.ts";
import { shellWord } from "../../../platform/process/shell-word.ts";
import { realPath } from "./checkouts.ts";

/** A path in a clone of the project. */
export interface Found {
  readonly real: string;
  /** The same path in the checkout. */
  readonly moved: string;
  /** The top of the clone. */
  readonly top: string;
  readonly kind: "source" | "untracked" | "packages" | "environment" | "conda";
  isIgnored(path: string, isDirectory?: boolean): boolean;
}

/** The folders to search after the checkout's. `scratch` gets links to ignored folders, and to links that lead into one. */
export function ignoredEntries({ real, top, isIgnored }: Found, scratch: string): string[] {
  const statOf = (name: string) => fs.lstatSync(join(real, name), { throwIfNoEntry: false });
  const names = namesIn(real).filter((name) => {
    if (/^(\.|__pycache__$|node_modules$)/.test(name)) return false;
    const [path, stat] = [join(real, name), statOf(name)];
    const target = stat?.isSymbolicLink() ? realPath(path) : path;
    return isIgnored(path, stat?.isDirectory()) ||
      target !== path && target.startsWith(`${top}/`) && isIgnored(target);
  });
  // A downloaded tool may look for its files beside the path by which it was called.
  if (names.some((name) => isIgnored(join(real, name)) && !statOf(name)?.isDirectory())) {
    return [real];
  }
  return fill(scratch, names, (name, path) => fs.symlinkSync(join(real, name), path));
}

/**
 * What an install needs of a virtual environment. Its Python is the one that it was made from, without its packages.
 * These are scripts, because a Python that is called through a link takes the link's folder for its home.
 */
export function pythonInstallers({ real }: Found, scratch: string): string[] {
  const names = namesIn(real).filter((name) => {
    if (!/^(python[\d.]*|uvx?|poetry)$/.test(name) || !fs.existsSync(join(real, name))) {
      return false;
    }
    // A Python that was copied into the environment would bring its packages.
    return !name.startsWith("python") || dirname(realPath(join(real, name))) !== real;
  });
  return fill(scratch, names, (name, path) => {
    const program = shellWord(realPath(join(real, name)));
    fs.writeFileSync(path, `#!${findShell() ?? "/bin/sh"}\nexec ${program} "$@"\n`, {
      mode: 0o755,
    });
  });
}

function fill(
  scratch: string,
  names: string[],
  create: (name: string, path: string) => void,
): string[] {
  if (names.length === 0) return [];
  fs.mkdirSync(scratch, { recursive: true });
  for (const name of names) create(name, join(scratch, name));
  return [scratch];
}
