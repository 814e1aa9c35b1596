/** Hints for pushes that break a rule of the origin. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { DEFAULT_CONFIG } from "../../../../src/landing/settings/branch-config.ts";
import { serverRuleHint } from "../../../../src/landing/integrate/server-rules.ts";

const hint = (output: string, config = {}) =>
  serverRuleHint(output, { ...DEFAULT_CONFIG, ...config });
/** The settings that a hint asks for. */
const asked = (output: string) =>
  [...hint(output)!.split("In agentq.json, set")[1]!.matchAll(/"(method|sign|committer)"/g)]
    .map((match) => match[1]);

const REFUSALS = {
  method: [
    "GH006: Protected branch update failed for refs/heads/main.\n- This branch must not contain merge commits.",
    "no merge commits on main",
    "Linear history is required",
    "you are not allowed to upload merges",
  ],
  sign: [
    "GH013: Repository rule violations found for refs/heads/main.\n- Commits must have verified signatures.",
    "GitLab: Commit must be signed with a GPG key",
    "Gitea: branch main is protected from unverified commit 0123abc",
    "unsigned commit",
    "commit 0123abc is not signed",
  ],
  committer: [
    "- Committer email address must match a given regex pattern: @example.com$",
    "GitLab: Committer's email 'a@b' does not follow the pattern '@example.com$'",
    "GitLab: You cannot push commits for 'a@b'. You can only push commits that were committed with one of your own verified emails.",
    "GitLab: Author 'agentq@localhost' is not a member of team",
    "unknown committer",
  ],
};

for (const [setting, outputs] of Object.entries(REFUSALS)) {
  test(`refusals that "${setting}" solves`, () => {
    for (const output of outputs) assert.deepEqual(asked(output), [setting], output);
  });
}

test("several broken rules are named together", () => {
  assert.deepEqual(asked(REFUSALS.method[0] + REFUSALS.sign[0]!), ["method", "sign"]);
});

test("other refusals get no hint", () => {
  for (
    const output of [
      "Changes must be made through a pull request.",
      "missing Signed-off-by in commit message",
      "commits must be signed off",
      "self-signed certificate",
      "You are not authorized to push",
      "refs/heads/signed-urls: pre-receive hook declined",
    ]
  ) assert.equal(hint(output), null, output);
});

test("a setting that is already there is not asked for again", () => {
  assert.equal(hint("no merge commits", { method: "squash" }), null);
  const signed = hint("unsigned commit", { sign: true })!;
  assert.doesNotMatch(signed, /"sign": true/);
  assert.match(signed, /trusts the lander's key.*submitter's own commits/);
  const committer = { name: "Bot", email: "bot@example.com" };
  assert.match(hint("unknown committer", { committer })!, /commits as bot@example\.com/);
  assert.match(hint("Author's email 'a@b' does not follow the pattern")!, /keep their authors/);
});
