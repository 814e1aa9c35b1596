/** Says, before a ticket is queued, that `git push` would go to another repository. */
import { shellWord } from "../../../advice/shell-word.ts";
import { configuredPushRemote } from "../../../git/repository/push-remote.ts";
import { leadsTo } from "../../storage/same-origin.ts";
import { redactUrl } from "../../../git/transport/remote.ts";
import type { Admitted } from "../admit/types.ts";
import type { Pipeline } from "../types.ts";

export function warnOfOtherRemote({ context, warn }: Pipeline, { admission }: Admitted): void {
  if (context.remote !== "origin" || context.defaultRemote !== "origin") return;
  const clone = context.repository();
  const { url, branch } = admission.place;
  // A task's branch usually has no remote of its own.
  const pushed = configuredPushRemote(clone, clone.head().branch) ??
    configuredPushRemote(clone, branch);
  if (pushed === null || pushed === "origin" || leadsTo(clone, pushed, url)) return;
  const other = shellWord(redactUrl(pushed));
  warn(
    `this goes to the remote origin, but git push goes to ${other}. ` +
      `To land there from now on, run git config agentq.remote ${other}\n` +
      "To keep origin without this warning, run git config agentq.remote origin",
  );
}
