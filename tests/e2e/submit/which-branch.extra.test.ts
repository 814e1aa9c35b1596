/** Which branch each command means, in each situation of a worktree. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { withWorld } from "./world.ts";

const COMMANDS = {
  diff: "diff --outgoing",
  try: "try",
  sync: "sync",
  show: "show 0",
  key: "status --key job",
  submit: "submit --no-wait --again",
};

/** Both branches have moved, and `diff` is the first command to fetch one. */
const lastFetched = (dir) =>
  git(dir, "for-each-ref", "--format=%(refname:lstrip=3) %(subject)", "refs/remotes/origin/[mn]*")
    .match(/^\w+(?= Later)/m)[0];

const FAILING = "echo 'int main(void) { return 1; }' > main.c";

/** The branch that each command goes to, or its exit code if it asks. Ticket 0 of each queue has the key `job`. */
const TABLE = [
  ["on the default branch", "save Work work", "", "main"],
  ["on a line", "agentq start --branch next; save Work work", "", "next"],
  [
    "on a line, with a flag",
    "agentq start --branch next; save Work work",
    " --branch main",
    "main",
  ],
  ["with a configured branch", "git config agentq.branch next; save Work work", "", "next"],
  ["on a branch that tracks another queue", "git fetch; git switch next; save Work work", "", 64, {
    key: "main",
  }],
  [
    "above a refused task of another branch",
    `${FAILING}; agentq submit -m Work --branch next || git checkout HEAD~ main.c; save Fix work`,
    "",
    "next",
    { show: "main", key: "main", submit: 1 },
  ],
];

for (const [situation, script, flags, usual, exceptions = {}] of TABLE) {
  test(`the branch of each command ${situation}`, () =>
    withWorld(async ({ ada, ben }) => {
      await ada("git push origin main:next; save Job job");
      await ada(
        "agentq submit --key job --branch next --no-wait; agentq submit --key job --no-wait",
      );
      await ben(script);
      for (const branch of ["main", "next"]) {
        await ada(
          `git fetch; git switch -C x origin/${branch}; save Later later; git push origin x:${branch}`,
        );
      }
      const answers = {};
      for (const [name, words] of Object.entries(COMMANDS)) {
        const { error, branch, upstream } = await ben.json(words + flags);
        answers[name] = error
          ? (error.code === "usage" ? 64 : 1)
          : branch ?? upstream?.slice("origin/".length);
        if (error) continue;
        if (name === "diff") answers.diff = lastFetched(ben.dir);
        else if (name === "show") {
          const ofNext = await ben.json("show 0 --branch next");
          const shown = await ben.json(words + flags);
          answers.show = shown.submission === ofNext.submission ? "next" : "main";
        } else if (name === "submit") {
          answers.submit = (await ben.json("status --branch next")).unacked > 1 ? "next" : "main";
        }
      }
      const expected = Object.fromEntries(Object.keys(COMMANDS).map((name) => [name, usual]));
      assert.deepEqual(answers, { ...expected, ...exceptions });
    }));
}
