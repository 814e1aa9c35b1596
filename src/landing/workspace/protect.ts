/** Guards a branch's rules against accidents: changes of protected paths, and the removal of required checks. */
import { pathText } from "../../merge/state.ts";
import type { TicketEntry } from "../chain/chain.ts";
import { type BranchConfig, CONFIG_FILE } from "../checks/branch-config.ts";
import type { Change } from "../checks/check-list.ts";
import { pathMatcher } from "../checks/path-patterns.ts";
import type { ReadyMerge, Refusal } from "./workspace.ts";

export const PROTECTED_REASON = "protected path changed";

export function applyProtection(
  { message }: TicketEntry,
  merge: ReadyMerge,
  { config, proposed, paths }: Change,
): ReadyMerge | Refusal {
  const isProtected = pathMatcher(config.protect);
  const files = (paths ?? []).filter((path) => isProtected(path)).map((path) =>
    pathText(path.replace(/\/$/, ""))
  );
  if (files.length > 0 && !message.agentq?.allowProtected) {
    const report = `${CONFIG_FILE} protects these paths. Undo your changes to them or, ` +
      "if you were asked to change them, submit again with --allow-protected.";
    return { verdict: "refused", reason: PROTECTED_REASON, files, regions: [], report };
  }
  const warnings = weakenedChecks(config, proposed);
  return warnings.length === 0
    ? merge
    : { ...merge, warnings: [...merge.warnings ?? [], ...warnings] };
}

function weakenedChecks(before: BranchConfig, after: BranchConfig): string[] {
  const removed = (before.hosted?.checks ?? []).filter((name) =>
    !after.hosted?.checks.includes(name)
  );
  if (before.hosted?.checks.length === 0 && !after.hosted) removed.push(before.hosted.host);
  const excused = before.hosted && after.hosted?.notExpected || [];
  removed.push(...excused.filter((name) => !before.hosted?.notExpected?.includes(name)));
  const limited: string[] = [];
  for (const { run, name, paths } of before.checks) {
    const kept = after.checks.filter((check) => check.run === run);
    if (kept.length === 0) removed.push(name);
    else if (kept.every((check) => check.paths && check.paths.join("\n") !== paths?.join("\n"))) {
      limited.push(name);
    }
  }
  const sentence = (what: string, names: string[]) =>
    names.length === 0 ? [] : [`This change ${what}: ${names.join(", ").slice(0, 500)}`];
  return [
    ...sentence(`removes required checks from ${CONFIG_FILE}`, removed),
    ...sentence("alters the paths that required checks apply to", limited),
  ];
}
