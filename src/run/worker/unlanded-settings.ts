/** Keeps a whole night from landing unchecked, because the caller's `agentq.json` has not reached the jobs' branch. */
import fs from "node:fs";
import { join } from "node:path";
import { AgentqError, orElse } from "../../errors.ts";
import { parseCommit } from "../../git/objects/commit.ts";
import type { ObjectReader, Oid } from "../../git/types.ts";
import type { Context } from "../../landing/client/call/context.ts";
import { lastSeenTip } from "../../landing/clone/working-copy/switch/lines.ts";
import { readingTip } from "../../landing/queue/objects/read-tip.ts";
import { branchConfigEntry, CONFIG_FILE } from "../../landing/settings/branch-config.ts";

const hasSettings = (objects: ObjectReader, tip: Oid | null): boolean =>
  tip !== null &&
  branchConfigEntry(objects, parseCommit(objects.read(tip).data, tip).tree) !== null;

/** @throws `usage` */
export async function assertSettingsLanded(context: Context, branch: string): Promise<void> {
  const { remote, signal } = context;
  const clone = context.repositoryOrNull();
  if (!clone?.workTree || !fs.existsSync(join(clone.workTree, CONFIG_FILE))) return;
  if (orElse(false, () => hasSettings(clone.objects, lastSeenTip(clone, remote, branch)))) return;
  const origin = await context.origin();
  const ref = `refs/heads/${branch}`;
  const tip = (await origin.refs([ref], signal)).refs.get(ref) ?? null;
  if (await readingTip(origin, tip, { clone, signal }, (objects) => hasSettings(objects, tip))) {
    return;
  }
  throw new AgentqError(
    "usage",
    `no job was started, because ${branch} lacks the ${CONFIG_FILE} of this checkout, so no check would run`,
    {
      hint:
        `Submit that file first. If it has landed on another branch, name that one with --branch.`,
      details: { branch },
    },
  );
}
