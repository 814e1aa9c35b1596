/** Keeps a whole night from landing unchecked, because the caller's `agentq.json` has not reached the jobs' branch. */
import fs from "node:fs";
import { join } from "node:path";
import { AgentqError, orElse } from "../../errors.ts";
import { treeOf } from "../../git/objects/commit.ts";
import type { Repository } from "../../git/repository/repository.ts";
import type { ObjectReader, Oid } from "../../git/types.ts";
import { type Context, followingSettings } from "../../landing/client/call/context.ts";
import { openSession } from "../../landing/client/call/session.ts";
import { lastSeenTip } from "../../landing/clone/working-copy/switch/lines.ts";
import { readingTip } from "../../landing/queue/objects/read-tip.ts";
import { branchConfigEntry, CONFIG_FILE } from "../../landing/settings/branch-config.ts";
import { urlOfRemote } from "../base/stores.ts";

const hasSettingsAt = (objects: ObjectReader, tip: Oid | null): boolean =>
  tip !== null &&
  branchConfigEntry(objects, treeOf(objects, tip)) !== null;

async function tipOf(context: Context, branch: string): Promise<Oid | null> {
  const origin = await context.origin();
  const ref = `refs/heads/${branch}`;
  return (await origin.refs([ref], context.signal)).refs.get(ref) ?? null;
}

/** Whether the clone has an origin of its own, and neither its remotes nor its commits connect it to this one. */
async function isOtherProject(
  context: Context,
  clone: Repository,
  branch: string,
): Promise<boolean> {
  const remotes = [...clone.config.subsections("remote"), ...clone.config.getAll("agentq.remote")];
  const urls = remotes.map((remote) => urlOfRemote(clone, remote));
  if (urls.length === 0 || urls.includes(urlOfRemote(clone, context.remote))) return false;
  const tip = await tipOf(context, branch);
  return tip === null || !clone.objects.has(tip);
}

async function hasSettings(context: Context, clone: Repository, branch: string): Promise<boolean> {
  const { remote, signal } = context;
  if (orElse(false, () => hasSettingsAt(clone.objects, lastSeenTip(clone, remote, branch)))) {
    return true;
  }
  const origin = await context.origin();
  const tip = await tipOf(context, branch);
  return await readingTip(
    origin,
    tip,
    { clone, signal },
    (objects) => hasSettingsAt(objects, tip),
  ) === true;
}

/**
 * The branch of a run that names none.
 * @param found the default branch as the origin alone shows it
 * @param hasOwnCheck the run has a check that needs no settings
 * @throws `usage`
 */
export async function checkedBranch(
  context: Context,
  found: string,
  hasOwnCheck: boolean,
): Promise<string> {
  const clone = context.repositoryOrNull();
  if (!clone?.workTree || !fs.existsSync(join(clone.workTree, CONFIG_FILE))) return found;
  if (await isOtherProject(context, clone, found)) return found;
  if (await hasSettings(context, clone, found)) return found;
  // Before its first ticket, only a clone finds a branch whose settings were pushed with git. The jobs' clones do too.
  const { queue } = await openSession(followingSettings(context), {
    cached: true,
  });
  const { branchName } = queue.names;
  if (branchName !== found && await hasSettings(context, clone, branchName)) return branchName;
  if (hasOwnCheck) return found;
  throw new AgentqError(
    "usage",
    `no job was started, because ${found} lacks the ${CONFIG_FILE} of this checkout, so no check would run`,
    {
      hint:
        "Submit that file first. If it has landed on another branch, name that one with --branch.",
      details: { branch: found },
    },
  );
}
