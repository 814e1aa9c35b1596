/**
 * Gives checks the submodules that their commit declares.
 *
 * `git submodule init` copies settings from `.gitmodules` into the configuration, unless they are set already. The
 * clone's configuration may hold such copies from other commits, so the right values are set beforehand and outrank
 * them. They are included for this one git directory: a nested submodule may have the same name.
 */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { join } from "node:path";
import { isAgentqError } from "../../../errors.ts";
import { type ConfigEntry, quoteConfig, readConfig } from "../../../git/config/config-file.ts";
import { isSubmoduleName, isSubmoduleUrl } from "../../../git/fsck/submodule-url.ts";
import { openRepository, type Repository } from "../../../git/repository/repository.ts";
import { isFileMode, parseTree } from "../../../git/objects/tree.ts";
import type { ObjectReader, Oid } from "../../../git/types.ts";
import { ioError } from "../../../platform/fs/durable.ts";
import { leadsTo } from "../../queue/objects/same-origin.ts";

/** Names and paths need not be UTF-8, so all text here is byte strings. */
const bytes = (text: string) => Buffer.from(text).toString("latin1");

/**
 * @param path a worktree that the caller holds, with `tree` checked out
 * @param base the URL against which relative submodule URLs are resolved
 * @returns settings for the checks' environment
 */
export function declareSubmodules(
  path: string,
  objects: ObjectReader,
  tree: Oid,
  base: string,
): ConfigEntry[] {
  const { gitDir, config } = openRepository(path);
  // System and global settings take precedence, as they would in a fresh clone.
  const given = new Map(
    config.entries().filter(({ level }) => level !== "local" && level !== "worktree")
      .map(({ key, value }) => [bytes(key), bytes(value ?? "true")]),
  );
  let text = "";
  for (const [name, declared] of readGitmodules(objects, tree)) {
    const update = declared.get("update") ?? "";
    const settings = {
      active: "true",
      url: resolveUrl(declared.get("url") ?? "", bytes(base)),
      // Git would run a `!command` that it finds in the configuration, so allow only the built-in modes.
      update: ["none", "merge", "rebase"].includes(update) ? update : "checkout",
    };
    text += `[submodule ${quoteConfig(name)}]\n`;
    for (const [key, value] of Object.entries(settings)) {
      text += `\t${key} = ${quoteConfig(given.get(`submodule.${name}.${key}`) ?? value)}\n`;
    }
  }
  const file = join(gitDir, "agentq-submodules");
  try {
    // The clone's url may hold a password.
    fs.writeFileSync(file, Buffer.from(text, "latin1"), { mode: 0o600 });
  } catch (error) {
    throw ioError("write", file, error);
  }
  const pattern = gitDir.replace(/[\\*?[]/g, "\\$&").replaceAll("\n", "?");
  return [{ key: `includeif.gitdir:${pattern}.path`, value: file }];
}

/** The origin's URL as configured in `repository`, including credentials that relative submodules also need. */
export function configuredUrl(repository: Repository, remote: string, url: string): string {
  const { config } = repository;
  return [remote, ...config.subsections("remote")].filter((name) => leadsTo(repository, name, url))
    .map((name) => config.get(`remote.${name}.url`) ?? "")
    // Skip relative paths, which would resolve differently from the worktree.
    .find((text) => /^\/|^[^/]+:/.test(text)) ?? url;
}

/** Settings by submodule. Read from the tree, since a sparse checkout may lack the file. */
function readGitmodules(objects: ObjectReader, tree: Oid): Map<string, Map<string, string>> {
  const found = new Map<string, Map<string, string>>();
  const entry = parseTree(objects.read(tree).data, tree).find(({ path }) => path === ".gitmodules");
  if (!entry || !isFileMode(entry.mode)) return found;
  const text = Buffer.from(objects.read(entry.oid).data).toString("latin1");
  try {
    readConfig(text.replace(/^\xef\xbb\xbf/, ""), entry.path, ({ key, value }) => {
      const [, name = "", setting = ""] = /^submodule\.(.*)\.([^.]+)$/s.exec(key) ?? [];
      // Git ends a key at NUL, so such a name could set an arbitrary key.
      if (!isSubmoduleName(name) || name.includes("\0")) return;
      found.set(name, (found.get(name) ?? new Map()).set(setting, value ?? ""));
    });
  } catch (error) {
    // Git itself reports an invalid file to the checks that use submodules.
    if (!isAgentqError(error, "config-invalid")) throw error;
  }
  return found;
}

/** Resolves a submodule's URL. Returns "", which git cannot clone, if it is unsafe or cannot be resolved. */
function resolveUrl(url: string, base: string): string {
  if (url.includes("\0") || !isSubmoduleUrl(url)) return "";
  const steps = /^(?:\.\.?\/)+/.exec(url)?.[0];
  if (steps === undefined) return url;
  let directory = base.replace(/\/?$/, "/");
  for (const step of steps.split("/")) {
    if (step !== "..") continue;
    // In `host:path` the colon is the last separator.
    const parent = /^.*\/(?=.)|^.*:(?=.)/s.exec(directory);
    if (parent === null) return "";
    directory = parent[0];
  }
  return directory + url.slice(steps.length).replace(/\/$/, "");
}
