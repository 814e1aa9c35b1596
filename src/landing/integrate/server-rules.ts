/** Recognizes pushes that the origin refused for a rule that a setting in agentq.json can satisfy. */
import type { BranchConfig } from "../settings/branch-config.ts";

const LINEAR =
  /merge.commits?\b|linear.history|non-?linear|\b(?:no|upload|push) merges\b|\bmerges (?:are )?(?:not|forbidden|prohibited)/i;
// "Signed-off-by" and "self-signed certificate" are about something else.
const SIGNED =
  /\b(?:unsigned|unverified commit|signatures?|gpg|pgp)\b|(?<!self.)\bsigned\b(?!.(?:off|in\b|cla\b))/i;
const COMMITTER = /\bcomm?itt?ers?\b|cannot push commits for|agentq@localhost/i;
const AUTHOR = /\bauthor(?:'s)? (?:e-?mail|name|')|\b(?:invalid|unknown) author\b/i;

/**
 * A hint for a push that the origin refused with `remoteOutput`; null if no setting would help.
 * `config` is the configuration of the branch at the time of the push.
 */
export function serverRuleHint(remoteOutput: string, config: BranchConfig): string | null {
  const { method, committer, sign } = config;
  // The name of a branch may contain any of the words.
  const said = remoteOutput.replace(/refs\/\S+/g, "");
  const needed: string[] = [];
  const advice: string[] = [];
  const keptAsIs = method === "merge"
    ? ` With "method": "merge", the submitter's own commits must follow the rule too; "rebase" and "squash" replace them.`
    : "";

  if (LINEAR.test(said) && method === "merge") {
    advice.push("The origin requires linear history.");
    needed.push(`"method": "rebase" (or "squash")`);
  }
  if (SIGNED.test(said)) {
    const check = sign
      ? ` "sign" is already set in agentq.json, so check that the origin trusts the lander's key for the "committer" address.`
      : "";
    advice.push(`The origin requires signed commits.${check}${keptAsIs}`);
    if (!sign) needed.push(`"sign": true`);
  }
  if (COMMITTER.test(said)) {
    const current = committer === null ? "agentq@localhost" : committer.email;
    advice.push(`The origin restricts committers, and agentq commits as ${current}.${keptAsIs}`);
    needed.push(`"committer": {"name": …, "email": …} with an identity that the origin accepts`);
  } else if (AUTHOR.test(said)) {
    advice.push(
      `The origin restricts authors. Submitted commits keep their authors, and "committer" in agentq.json sets the author of merge commits.`,
    );
  }
  if (needed.length > 0) {
    advice.push(
      `In agentq.json, set ${needed.join(" and ")}. The change applies once it is on the branch, ` +
        "so submit it in a commit that follows the rule, directly on top of the tip.",
    );
  }
  return advice.length > 0 ? [...new Set(advice)].join(" ") : null;
}
