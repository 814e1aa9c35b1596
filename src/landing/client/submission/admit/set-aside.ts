/** The answer to a question that lands the candidate without some of its commits. */
import { spell } from "../../../../advice/spell.ts";
import type { Oid } from "../../../../git/types.ts";
import { submitFlags, type SubmitRequest } from "../../../clone/outbox/request.ts";
import { isMerge } from "../../../clone/tasks/holdings.ts";
import { shortIds } from "../../../integrate/earlier-work.ts";
import type { Admission } from "./types.ts";

/** A hint lists at most this many commits to set aside. */
export const MAX_SET_ASIDE = 20;

/** Null if `sync` cannot do it: it rebuilds only HEAD. */
export function commandWithout(
  { context, replace, after }: Admission,
  request: SubmitRequest,
  commits: readonly Oid[],
  limit = MAX_SET_ASIDE,
): string | null {
  const clone = context.repository();
  const head = clone.head().oid;
  const plain = commits.filter((oid) => !isMerge(clone, oid) || clone.shallow.has(oid));
  if (head !== request.candidate || plain.length === 0 || commits.length > limit) return null;
  const submit = spell("submit", submitFlags(request, head), { replace, after, candidate: null });
  return `${spell("sync", { setAside: shortIds(plain) })} && ${submit}`;
}
