/** Says, before a ticket is queued, that `git push` would go to another repository. */
import { shellWord } from "../../../../advice/shell-word.ts";
import { configuredPushRemote } from "../../../../git/repository/push-remote.ts";
import { leadsTo } from "../../../queue/objects/same-origin.ts";
import { redactUrl } from "../../../../git/transport/remote.ts";
import type { Submission } from "./types.ts";

export function otherPushRemote({ context, admitted: { admission } }: Submission): string | null {
  if (context.remote !== "origin" || context.defaultRemote !== "origin") return null;
  const clone = context.repository();
  const { url, branch } = admission.place;
  // A task's branch usually has no remote of its own.
  const pushed = configuredPushRemote(clone, clone.head().branch) ??
    configuredPushRemote(clone, branch);
  if (pushed === null || pushed === "origin" || leadsTo(clone, pushed, url)) return null;
  const other = shellWord(redactUrl(pushed));
  return `this goes to the remote origin, but git push goes to ${other}. ` +
    `To land there from now on, run git config agentq.remote ${other}\n` +
    "To keep origin without this warning, run git config agentq.remote origin";
}
