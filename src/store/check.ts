/** Audits a store without changing it. */
import { join } from "node:path";
import { AgentqError, isAgentqError } from "../errors.ts";
import { decode } from "./admission.ts";
import { admitFile } from "./admit.ts";
import { allAnnouncements, announcerLiveness } from "./lock/announcements.ts";
import { holderLiveness } from "./lock/observed-lock.ts";
import { duplicateName } from "./state/duplicates.ts";
import { decodePayload } from "./encoding.ts";
import { LOCK_NAME, TOKEN_PATTERN } from "./layout.ts";
import { readState } from "./inspect.ts";
import { readObject } from "./payload.ts";
import { describeOwner, findLocks, isRecoveryName } from "./lock/stale.ts";
import { shellWord } from "../platform/process/shell-word.ts";
import type { StoreState } from "./state/state.ts";
import { encodeState } from "./state/state-file.ts";
import { type StoreContext, typed } from "./state/transaction.ts";
import type { CheckFinding, CheckReport, Token } from "./types.ts";

/** Audits the store without the lock. The audit is repeated if a transaction commits while it runs. */
export async function check(context: StoreContext): Promise<CheckReport> {
  try {
    while (true) {
      const { revision } = readState(context);
      const report = audit(context);
      if (readState(context).revision === revision && report.revision === revision) return report;
    }
  } catch (error) {
    throw typed(context.paths, error);
  }
}

function audit(context: StoreContext): CheckReport {
  const { paths, platform } = context;
  const findings: CheckFinding[] = [];
  const state = readState(context);
  const referenced = referencedObjects(state);
  for (const [object, { where, encoding }] of referenced) {
    try {
      readPayload(context, object, encoding);
    } catch (error) {
      if (!(error instanceof AgentqError)) throw error;
      const level = isAgentqError(error, "io-error") && !isDenied(error) ? "warning" : "error";
      findings.push({ level, path: where, message: error.message });
    }
  }

  let orphans = 0;
  for (const name of platform.files.readdir(paths.objects)) {
    if (!TOKEN_PATTERN.test(name)) {
      findings.push({
        level: "warning",
        path: join(paths.objects, name),
        message: "is not a store object and will be left alone",
      });
    } else if (!referenced.has(name)) orphans++;
  }
  if (orphans > 0) {
    findings.push({
      level: "note",
      path: paths.objects,
      message: `${orphans} objects are unreferenced; to remove them: agentq store gc --store ` +
        `${shellWord(context.paths.root)}`,
    });
  }
  for (const audit of [auditFailed(context, state), auditText(context), auditNamespace(context)]) {
    for (const finding of audit) findings.push(finding);
  }
  return {
    storeId: state.storeId,
    revision: state.revision,
    slots: state.slots,
    failed: state.failed.size,
    orphans,
    stateBytes: encodeState(state).reduce((sum, { length }) => sum + length, 0),
    findings,
    sound: findings.every(({ level }) => level !== "error"),
  };
}

/** Reports dead letters whose queue is gone. An interrupted removal by an older version can leave them. */
function auditFailed({ paths }: StoreContext, { queues, failed }: StoreState): CheckFinding[] {
  const left = new Map<string, number>();
  for (const { queue } of failed.values()) {
    if (!queues.has(queue)) left.set(queue, (left.get(queue) ?? 0) + 1);
  }
  return [...left].map(([queue, count]) => ({
    level: "warning",
    path: paths.state,
    message: `${count === 1 ? "a dead letter belongs" : `${count} dead letters belong`} to the ` +
      `removed queue ${queue}; to remove them: agentq queue failed prune ${queue}`,
  }));
}

function auditText(context: StoreContext): CheckFinding[] {
  const twice = nameTwice(context);
  if (twice === null) return [];
  const message = `has the duplicate key ${JSON.stringify(twice)}`;
  return [{ level: "error", path: context.paths.state, message }];
}

/** The first duplicate key in state.json, or null. Parsing would keep only the last of the duplicates. */
export function nameTwice({ paths, platform, policy, limits }: StoreContext): string | null {
  const { bytes } = admitFile(platform.files, paths.state, policy, limits.maxStateBytes);
  return duplicateName(decode(bytes));
}

/** Whether the error would affect every reader, unlike a resource limit that only this process has hit. */
function isDenied({ details }: AgentqError): boolean {
  return details?.errno === "EACCES" || details?.errno === "EPERM" || details?.errno === "EIO";
}

function auditNamespace(context: StoreContext): CheckFinding[] {
  const { paths, platform } = context;
  const findings: CheckFinding[] = [];
  for (const lock of findLocks(platform, paths.namespace)) {
    const liveness = holderLiveness(platform, lock);
    const unlock = `agentq store unlock --store ${shellWord(paths.root)}`;
    const remedy = {
      alive: "",
      gone: `; to remove it: ${unlock}`,
      unknown: `; once no process uses the store: ${unlock} --owner-token ${
        shellWord(lock.token)
      } --i-have-checked`,
    }[liveness];
    findings.push({
      level: liveness === "alive" ? "note" : "warning",
      path: lock.path,
      message: `held by ${describeOwner(lock)} (${liveness}), owner token ${lock.token}${remedy}`,
    });
  }
  const announced = new Set<string>();
  for (const announcement of allAnnouncements(platform, paths.namespace)) {
    announced.add(announcement.path);
    if (announcerLiveness(platform, announcement) === "alive") continue;
    findings.push({
      level: "note",
      path: announcement.path,
      message: "left behind by a process that died while holding or taking the lock",
    });
  }
  const known = new Set(["format.json", "state.json", "objects", LOCK_NAME]);
  for (const name of platform.files.readdir(paths.namespace)) {
    const path = join(paths.namespace, name);
    if (known.has(name) || announced.has(path) || isRecoveryName(name)) continue;
    findings.push({
      level: "warning",
      path,
      message: "is not a store file and will be left alone",
    });
  }
  return findings;
}

/** The message that refers to an object, and the encoding of its payload. */
export interface ObjectUse {
  readonly where: string;
  readonly encoding: string | null;
}

/** Maps each object that the state refers to, to the message that uses it. */
export function referencedObjects(state: StoreState): Map<Token, ObjectUse> {
  const objects = new Map<Token, ObjectUse>();
  const add = (used: { object: Token; encoding?: string }, where: string) =>
    void objects.set(used.object, { where, encoding: used.encoding ?? null });
  for (const [queue, { slots }] of state.queues) {
    for (const [id, { pending, claimed }] of slots) {
      if (pending !== null) add(pending, `${queue}/${id} (pending)`);
      if (claimed !== null) add(claimed, `${queue}/${id} (claimed)`);
    }
  }
  for (const [failedId, record] of state.failed) add(record, `failed/${failedId}`);
  return objects;
}

function readPayload(context: StoreContext, object: Token, encoding: string | null): void {
  const decoded = decodePayload(readObject(context, object), encoding);
  if ("problem" in decoded) {
    throw new AgentqError("payload-unreadable", `${decoded.problem} (${object})`);
  }
}
