/** Makes a slot's clone, with the origin and the settings of the caller's. */
import fs from "node:fs";
import { basename, dirname, join } from "node:path";
import process from "node:process";
import { openConfig } from "../git/config/config.ts";
import { quoteConfig } from "../git/config/config-file.ts";
import { updateRef } from "../git/refs/ref-update.ts";
import { openRepository, type Repository } from "../git/repository/repository.ts";
import { parseRemoteUrl, resolveRemote } from "../git/transport/remote.ts";
import type { Context } from "../landing/client/call/context.ts";
import type { Client } from "../landing/client/commands/mod.ts";
import { BACKUP_REFS } from "../landing/clone/working-copy/rebuild/rebuild.ts";
import { openWorkTree } from "../git/worktree/work-tree.ts";
import { currentDirectory } from "../platform/fs/directory.ts";
import { replaceFileDurable, writingTo } from "../platform/fs/durable.ts";
import { hash } from "../platform/hash.ts";
import { FRESH_CONFIG } from "./leftovers.ts";

/** The settings of the caller's clone that say who commits, and how to reach the origin. */
const INHERITED =
  /^((user|author|committer|gpg|credential|http|url)\.|commit\.gpgsign$|core\.(sshcommand|askpass)$)/;
const INCLUDED_FILE = "agentq-run.config";

export interface Source {
  readonly url: string;
  /** The directory of the slots for this origin and branch. */
  readonly slots: string;
  /** Text for git's configuration. */
  readonly config: string;
}

function configText(key: string, value: string | null): string {
  const [section, ...rest] = key.split(".");
  const name = rest.pop();
  const subsection = rest.length > 0 ? ` ${quoteConfig(rest.join("."))}` : "";
  return `[${section}${subsection}]\n\t${name} = ${quoteConfig(value ?? "true")}\n`;
}

export function sourceOf(context: Context): Source {
  const clone = context.repositoryOrNull();
  const config = clone?.config ?? openConfig({ repository: null });
  const base = clone ? clone.workTree ?? clone.gitDir : currentDirectory();
  const { pushUrl } = resolveRemote(config, context.remote, base);
  const location = parseRemoteUrl(pushUrl, base, process.env);
  const url = location.kind === "file" ? location.path : pushUrl;
  const { branch, namespace } = context;
  const name = hash("sha256", JSON.stringify([url, branch, namespace])).slice(0, 12);
  // A global file counts too, because it may apply only to the caller's directory.
  const general = openConfig({ repository: null });
  const inherited = config.entries().filter(({ key, value, level }) =>
    INHERITED.test(key) &&
    (level === "local" || level === "worktree" || !general.getAll(key).includes(value ?? ""))
  );
  return {
    url,
    slots: join(context.stateDirectory, "slots", name),
    config: inherited.map(({ key, value }) => configText(key, value)).join("") +
      configText("agentq.namespace", namespace),
  };
}

export function inClone<T>(directory: string, read: (clone: Repository) => T): T {
  const clone = openRepository(directory);
  try {
    return read(clone);
  } finally {
    clone.close();
  }
}

/** Clones the origin unless `directory` has a clone, and brings its settings up to date. */
export async function prepareClone(
  client: Client,
  { url, config }: Source,
  directory: string,
): Promise<void> {
  const gitDir = join(directory, ".git");
  const included = join(gitDir, INCLUDED_FILE);
  const fresh = join(gitDir, FRESH_CONFIG);
  // These files are written last, so without them no agent has worked here.
  if (![included, fresh].every((file) => fs.existsSync(file))) {
    removeClone(directory);
    await client.clone(url, { directory });
    const file = join(gitDir, "config");
    writingTo(file, () => fs.appendFileSync(file, configText("include.path", INCLUDED_FILE)));
    replaceFileDurable(fresh, fs.readFileSync(file));
  } else if (fs.readFileSync(included, "utf8") === config) return;
  replaceFileDurable(included, config);
}

/**
 * Takes away the branches and the stash of earlier jobs, so that the next agent cannot build on work that has not landed.
 * Their commits stay among the discarded ones. HEAD must be at the tip of `branch`.
 */
export function dropLocalWork(clone: Repository, branch: string): void {
  const [head, own] = [clone.head(), `refs/heads/${branch}`];
  if (head.branch !== null && head.branch !== own) {
    updateRef(clone, { ref: "HEAD", new: head.oid, noDeref: true });
  }
  for (const { name, oid } of clone.refs.list("refs/")) {
    if (!name.startsWith("refs/heads/") && name !== "refs/stash") continue;
    if (oid !== head.oid) updateRef(clone, { ref: BACKUP_REFS + oid.slice(0, 12), new: oid });
    updateRef(clone, { ref: name, new: name === own ? head.oid : null });
  }
}

export function removeClone(directory: string): void {
  writingTo(directory, () => {
    fs.rmSync(join(directory, ".git", INCLUDED_FILE), { force: true });
    // Unlike `rm`, this gets into read-only folders.
    openWorkTree(dirname(directory)).remove(basename(directory));
  });
}
