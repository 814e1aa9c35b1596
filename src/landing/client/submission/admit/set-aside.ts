/** The answer to a question that lands the candidate without some of its commits. */
import { spell } from "../../../../advice/spell.ts";
import type { Oid } from "../../../../git/types.ts";
import { submitFlags, type SubmitRequest } from "../../../clone/outbox/request.ts";
import { isMerge } from "../../../clone/tasks/holdings.ts";
import { shortIds } from "../../../integrate/earlier-work.ts";
import type { Admission } from "./types.ts";

/** A hint lists at most this many commits to set aside. */
export const MAX_SET_ASIDE = 20;

/** Null if `sync` cannot do it: it rebuilds HEAD, and needs the history of what it leaves out. */
export function commandWithout(
  { context, replace, after }: Admission,
  request: SubmitRequest,
  commits: readonly Oid[],
): string | null {
  const clone = context.repository();
  const head = clone.head().oid;
  const plain = commits.filter((oid) => !isMerge(clone, oid));
  const isPossible = head === request.candidate && plain.length > 0 &&
    commits.length <= MAX_SET_ASIDE && !commits.some((oid) => clone.shallow.has(oid));
  if (!isPossible) return null;
  const submit = spell("submit", submitFlags(request, head), { replace, after, candidate: null });
  return `${spell("sync", { setAside: shortIds(plain) })} && ${submit}`;
}
