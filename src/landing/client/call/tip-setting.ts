/** Reads `branch` in the settings at a tip of the origin, with as few requests as the call allows. */
import { isAgentqError, orElse } from "../../../errors.ts";
import type { ObjectReader, Oid, Origin } from "../../../git/types.ts";
import { isReadOnly } from "../../../platform/fs/read-only.ts";
import { type BranchSetting, branchSettingAt } from "../../settings/named-branch.ts";
import type { Context } from "./context.ts";

/** Undefined if it takes a request. */
export function settingAtHand(
  context: Context,
  origin: Origin,
  tip: Oid | undefined,
): BranchSetting | undefined {
  for (const objects of [origin.objects(), context.repositoryOrNull()?.objects]) {
    const setting = tip && objects
      ? orElse(undefined, () => branchSettingAt(objects, tip))
      : undefined;
    if (setting !== undefined) return setting;
  }
  return undefined;
}

/**
 * Undefined if the origin does not send them.
 * @param isTarget the call is likely to work on this tip, which is therefore fetched to where the call needs it
 * @throws the errors of a fetch
 */
export async function fetchSetting(
  context: Context,
  origin: Origin,
  tip: Oid,
  isTarget: boolean,
  signal: AbortSignal | undefined,
): Promise<BranchSetting | undefined> {
  if (origin.objects()) return undefined;
  const read = (objects: ObjectReader): BranchSetting => branchSettingAt(objects, tip);
  const clone = context.repositoryOrNull();
  const needsTip = isTarget ? context.needsTip : undefined;
  const isWritable = clone !== null && !isReadOnly(clone.gitDir);
  if (needsTip === undefined || needsTip === "in-clone" && !isWritable) {
    const { peek } = await import("../../../git/history/shallow-fetch.ts");
    const found = await peek(origin, clone, (objects) => ({ setting: read(objects) }), signal);
    return found?.setting;
  }
  const { createWorkingObjects } = await import("../../queue/objects/working-objects.ts");
  const { recentRepository } = await import("./session.ts");
  try {
    const { objects: store } = needsTip === "in-clone"
      ? clone!
      : await recentRepository(context, origin, undefined);
    const objects = createWorkingObjects(origin, store);
    await objects.ensure([tip], signal);
    return await objects.withLazyFetch(() => read(objects), signal);
  } catch (error) {
    // Only a lander asks for a shallow origin's boundary, and the call explains unusable or damaged state itself.
    if (
      !isAgentqError(error, "object-missing", "io-error", "state-unavailable", "repository-corrupt")
    ) throw error;
    return await fetchSetting(context, origin, tip, false, signal);
  }
}
