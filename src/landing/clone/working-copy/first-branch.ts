/** Finds the default branch for a clone that is being made, by the rule of settings/default-branch.ts. */
import { peek } from "../../../git/history/shallow-fetch.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid, Origin } from "../../../git/types.ts";
import { queuedBranches } from "../../queue/chain/names.ts";
import { decideDefaultBranch, type Decision } from "../../settings/default-branch.ts";
import { type BranchSetting, branchSettingAt } from "../../settings/named-branch.ts";
import { MAX_SEARCHED_BRANCHES, settingInClone } from "./last-seen-default.ts";

const HEADS = "refs/heads/";

/** @param refs the origin's branches and queues. The clone has fetched the tip of `head`, and perhaps others. */
export async function defaultBranchOfClone(
  clone: Repository,
  origin: Origin,
  { head, namespace, refs }: { head: string; namespace: string; refs: ReadonlyMap<string, Oid> },
  signal: AbortSignal | undefined,
): Promise<Decision> {
  async function read(branch: string): Promise<BranchSetting | "missing"> {
    const tip = refs.get(HEADS + branch);
    if (tip === undefined) return "missing";
    const direct = origin.objects();
    const known = direct ? branchSettingAt(direct, tip) : settingInClone(clone, tip);
    if (known !== undefined) return known;
    return await peek(origin, clone, (objects) => branchSettingAt(objects, tip), signal);
  }
  function candidatesIn(): string[] {
    const queued = queuedBranches(namespace, refs.keys());
    const all = [...refs.keys()].filter((ref) => ref.startsWith(HEADS));
    if (queued.length > 0 || all.length > MAX_SEARCHED_BRANCHES) return queued;
    return all.map((ref) => ref.slice(HEADS.length))
      .filter((name) => settingInClone(clone, refs.get(HEADS + name)!)?.branch === name);
  }
  const settings = new Map<string, BranchSetting | "missing">();
  let candidates: string[] | undefined;
  for (;;) {
    const found = decideDefaultBranch({ head, settings, candidates, worktree: null });
    if ("branch" in found) return found;
    if ("unlisted" in found) candidates = candidatesIn();
    else for (const branch of found.unread) settings.set(branch, await read(branch));
  }
}
