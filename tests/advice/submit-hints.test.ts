/**
 * Every suggested submit keeps the check, the key and the branch. `spell` gives it those of the current call. So they
 * are lost in two ways: the hint overrides them, or a command that never had them prints it.
 */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { spell, withCallerFlags } from "../../src/advice/spell.ts";

const ROOT = join(import.meta.dirname, "../..");
const COMMANDS = "src/landing/client/commands/";
const SUBMISSION = "src/landing/client/submission/";

/** The code that may suggest a submit, by the reason why nothing is lost. */
const SOURCES = {
  "the submit or revert that has the flags prints it": [
    SUBMISSION,
    "src/errors/",
    "src/git/merge-state/in-progress-journal.ts",
    "src/git/worktree/status.ts",
    "src/landing/client/call/default-branch.ts",
    "src/landing/clone/enqueue/",
    "src/landing/clone/working-copy/rebuild/choice.ts",
    "src/landing/queue/chain/push.ts",
    `${COMMANDS}hosted/propose-revert.ts`,
    `${COMMANDS}tasks/repair/detour.ts`,
    "src/run/job/submit.ts",
  ],
  "it continues a task, whose record has them": [
    "cli/output/landing.ts",
    "cli/output/status-own.ts",
    `${COMMANDS}tasks/repair/carry.ts`,
    `${COMMANDS}tasks/wait/delayed.ts`,
    `${COMMANDS}tasks/shared/document.ts`,
    `${COMMANDS}wait.ts`,
    "src/landing/clone/tasks/refusal/table.ts",
    "src/landing/integrate/",
    "src/landing/lander/",
    "src/landing/reports/problems.ts",
    "src/merge/gate/report.ts",
  ],
  "it begins new work, and no submit's hint leads to it": [
    "cli/commands/init.ts",
    `${COMMANDS}doctor/clone.ts`,
    `${COMMANDS}init.ts`,
    `${COMMANDS}tasks/wait/unsubmitted.ts`,
    `${COMMANDS}tasks/shared/worktree.ts`,
    "src/git/worktree/stage.ts",
    "src/landing/clone/working-copy/sync.ts",
    "src/landing/setup/init/",
    "src/run/worker/ground.ts",
  ],
};

/** The only hints that leave one of the flags out. */
const OMISSIONS = [
  // The worktree records its branch.
  `${COMMANDS}tasks/shared/document.ts: ANY_BRANCH`,
  `${COMMANDS}tasks/wait/unsubmitted.ts: ANY_BRANCH`,
  // The branch is gone.
  `${COMMANDS}wait.ts: branch`,
  // The key belongs to another task.
  `${SUBMISSION}conclude/standing.ts: key`,
  `${SUBMISSION}sharing/key.ts: key`,
  // The branch forbids the check.
  "src/landing/clone/tasks/refusal/table.ts: verifyCmd",
  // The rejected ticket may be another task's, whose record has them.
  "src/landing/lander/loop/rejected.ts: key",
  "src/landing/lander/loop/rejected.ts: verifyCmd",
  // The repair of a branch is another task.
  "src/landing/lander/train/broken/advice.ts: key",
  "src/landing/lander/train/broken/advice.ts: verifyCmd",
];

/** The arguments of each suggested submit, with the definitions of the constants that they name. */
function hintsIn(code: string): string[] {
  const calls = /\b(?:spell|command)\(\s*"submit"((?:[^()]|\((?:[^()]|\([^()]*\))*\))*)\)/g;
  return [...code.matchAll(calls)].map(([, words]) => {
    const objects = (words.match(/\w+/g) ?? []).map((name) =>
      new RegExp(`const ${name} = \\{[^;]*;`).exec(code)?.[0]
    );
    return [words, ...objects].join(" ");
  });
}

test("every hint that leads to a submit keeps the check, the key and the branch", () => {
  assert.equal(
    withCallerFlags(
      () => ({ verifyCmd: "make", key: "job", branch: "next" }),
      () => spell("submit"),
    ),
    "agentq submit --verify-cmd make --branch next --key job",
  );
  const hints = ["src", "cli"]
    .flatMap((top) =>
      readdirSync(join(ROOT, top), { recursive: true }).map((path) => `${top}/${path}`)
    )
    .filter((file) => file.endsWith(".ts"))
    .flatMap((file) =>
      hintsIn(readFileSync(join(ROOT, file), "utf8")).map((text) => ({ file, text }))
    );
  assert.ok(hints.length > 80, `only ${hints.length} hints were found`);

  const known = Object.values(SOURCES).flat();
  const unexplained = hints.filter(({ file }) => !known.some((prefix) => file.startsWith(prefix)));
  assert.deepEqual(
    unexplained,
    [],
    "if this command cannot know the flags, say to repeat the submit",
  );

  const omitted = hints.flatMap(({ file, text }) =>
    [...text.matchAll(/\b(verifyCmd|key|branch): (?:null|false|"")|ANY_BRANCH/g)]
      .map(([whole, flag = whole]) => `${file}: ${flag}`)
  );
  assert.deepEqual([...new Set(omitted)].sort(), OMISSIONS.toSorted());
});
