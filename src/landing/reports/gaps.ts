/** The moves of the branch that no result records. */
import type { Oid } from "../../git/types.ts";
import { hasResult } from "../queue/chain/early.ts";
import { NO_TIP, type Result } from "../queue/chain/messages.ts";
import type { Snapshot } from "../queue/chain/snapshot.ts";
import { anchorOf, unfinishedPublication } from "../queue/lease/branch-state.ts";
import type { Control } from "../queue/lease/control.ts";

export interface Gap {
  readonly after: Oid;
  readonly upTo: Oid;
}

/** Null if the branch is at the last landing, or if a landing in progress may have moved it. */
export function gapAtTip(snapshot: Snapshot, control: Control, landed: Oid | null): Gap | null {
  const [after, upTo] = [anchorOf(snapshot, control, landed), snapshot.tip];
  const isLanding = unfinishedPublication(snapshot, control) !== null ||
    control.announced?.some(({ results }) =>
      results.some(({ ticket }) => !hasResult(snapshot, ticket))
    );
  return after === null || upTo === null || after === upTo || isLanding ? null : { after, upTo };
}

/** The gaps between the landings among the newest results, newest first. */
export function gapsBetween(
  results: readonly Pick<Result, "ticket" | "tip" | "landed" | "agentq">[],
): Gap[] {
  const first = results.reduce((least, { ticket }) => Math.min(least, ticket), Infinity);
  const landings = results.flatMap(({ ticket, tip, landed, agentq }) => {
    // An urgent ticket landed just before the one that it overtook, which may be outside these results.
    const place = agentq?.overtook === undefined ? ticket : agentq.overtook - 0.5;
    return landed && place > first - 1 ? [{ tip, landed, place, at: agentq?.endedAt ?? 0 }] : [];
  }).sort((a, b) => b.place - a.place || b.at - a.at);
  const recorded = new Set([NO_TIP, ...results.map(({ landed }) => landed)]);
  return landings.slice(0, -1).flatMap(({ tip }, i) =>
    recorded.has(tip) ? [] : [{ after: landings[i + 1]!.landed, upTo: tip }]
  );
}
