/**
 * Decides which paths of a tree are safe to write into a work tree.
 *
 * Anyone who can push can craft a tree. A name must not escape the work tree (`..`) or refer to `.git` under any alias:
 * `.GIT`, `git~1` and `.git::$INDEX_ALLOCATION` on NTFS, `.g\u200cit` on HFS+. All of these are refused on every
 * system, so that a branch that is safe here is safe for everyone who pulls it.
 */
import { Buffer, isUtf8 } from "node:buffer";
import { AgentqError } from "../../errors.ts";
import { quotePath } from "./path-quote.ts";
import { isSymlinkMode } from "../objects/tree.ts";

/** Code points that HFS+ ignores when it compares names. */
const HFS_IGNORED = /[\u200c-\u200f\u202a-\u202e\u206a-\u206f\ufeff]/g;

/** Names that are always safe: they do not begin with a dot or `gi`, and have no unusual characters. */
const PLAIN = /^(?![gG][iI])[A-Za-z0-9_+@-][A-Za-z0-9_.+@ -]*$/;

/**
 * Returns the reason why a tree entry's name is unsafe to write, or null if it is safe.
 * @param name a byte string
 * @param mode the entry's mode: a symbolic link is more dangerous than a file
 * @param platform the platform whose file name rules also apply
 */
export function unsafeName(
  name: string,
  mode: number,
  platform: string = process.platform,
): string | null {
  if (platform !== "win32" && PLAIN.test(name)) return null;
  if (name === "") return "an empty name";
  if (name === "." || name === "..") return `the name ${name}`;
  if (/[/\0]/.test(name)) return "a name with a slash or NUL in it";
  // On Windows, a backslash separates path components.
  for (const part of name.split("\\")) {
    if (isDotGit(part)) return "a name that stands for .git";
    if (isSymlinkMode(mode) && isDotGitModules(part)) return "a symbolic link as .gitmodules";
  }
  return platform === "win32" ? impossibleOnWindows(name) : null;
}

function isDotGit(name: string): boolean {
  return /^(?:\.git|git~1)[. ]*(?::|$)/i.test(name) || /^\.git$/i.test(withoutIgnored(name));
}

function isDotGitModules(name: string): boolean {
  return /^(?:\.gitmodules|gitmod~[1-4]|gi7eba~[1-9])[. ]*(?::|$)/i.test(name) ||
    /^\.gitmodules$/i.test(withoutIgnored(name));
}

function withoutIgnored(name: string): string {
  if (/^[\x00-\x7f]*$/.test(name)) return name;
  const bytes = Buffer.from(name, "latin1");
  return isUtf8(bytes) ? bytes.toString("utf8").replace(HFS_IGNORED, "") : name;
}

function impossibleOnWindows(name: string): string | null {
  if (/[\\<>:"|?*\x01-\x1f]/.test(name)) return "a name that Windows does not allow";
  if (/[. ]$/.test(name)) return "a name that ends in a dot or a space";
  return /^(?:con|prn|aux|nul|com[0-9]|lpt[0-9]|conin\$|conout\$)(?:$|[ .])/i.test(name)
    ? "a reserved Windows device name"
    : null;
}

/** Like {@link unsafeName}, for every component of a path. */
export function unsafePath(path: string, mode: number, platform?: string): string | null {
  const names = path.split("/");
  for (let i = 0; i < names.length; i++) {
    const reason = unsafeName(names[i]!, i === names.length - 1 ? mode : 0o40000, platform);
    if (reason !== null) return reason;
  }
  return null;
}

/** The error for a path that is refused; the path appears escaped. */
export function unsafePathError(path: string, reason: string): AgentqError {
  return new AgentqError("unsafe-path", `The path ${quotePath(path)} has ${reason}.`, {
    details: { path: quotePath(path), reason },
  });
}

/** The `check` of `expandTree` for a tree that is about to be written. @throws `unsafe-path` */
export function refuseUnsafeName(path: string, name: string, mode: number): void {
  const reason = unsafeName(name, mode);
  if (reason !== null) throw unsafePathError(path, reason);
}

/** The key that spellings of one path share on a disk that ignores Unicode form, case or both. */
export function foldName(path: string, ignoresForm = true, ignoresCase = true): string {
  if (/^[\x00-\x7f]*$/.test(path)) return ignoresCase ? path.toLowerCase() : path;
  const bytes = Buffer.from(path, "latin1");
  if (!isUtf8(bytes)) return path;
  let text = bytes.toString("utf8");
  if (ignoresForm) text = text.normalize("NFD").replace(HFS_IGNORED, "");
  return ignoresCase ? text.toUpperCase().toLowerCase() : text;
}
