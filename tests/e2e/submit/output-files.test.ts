/** Which files with agentq's output belong to a task. Add every new case to the table, on whichever side it falls. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { withWorld } from "./world.ts";

/** `named` lands with a warning. */
type Verdict = "out" | "lands" | "named";

const KILLED = `touch killed-work; agentq submit -m Killed --no-wait
  agentq land --watch > $f 2>&1 & pid=$!
  until git fetch -q && git cat-file -e origin/main:killed-work && [ $(wc -l < $f) -gt 1 ]; do
    i=$((i + 1)); [ $i -lt 300 ]; sleep 0.1
  done
  kill -9 $pid`;

/** Each script writes the file `$f`. Those that commit come first, so that they take no other row's file along. */
const CASES: readonly (readonly [file: string, verdict: Verdict, script: string])[] = [
  ["killed", "out", KILLED],
  ["result.json", "out", "touch first-work; agentq submit -m One --json > $f"],
  ["run.log", "out", "touch second-work; agentq submit -m Two >> $f 2>&1; echo ok >> $f"],
  ["committed", "out", "touch third-work; agentq commit -m Three > $f"],
  ["half-written", "named", "touch fourth-work; (echo notes; agentq submit -m Four) > $f"],

  // A file that is named like a log
  ["logs/wait.log", "out", "mkdir logs; agentq wait > $f || true; agentq log >> $f"],
  ["heading.log", "out", "echo start > $f; agentq status >> $f"],
  ["nohup.out", "out", "(echo start; agentq status; echo between; agentq log; echo end) > $f"],
  ["version.LOG", "out", "agentq --version > $f; echo ok >> $f"],
  ["review.patch", "out", "agentq diff > $f"],
  ["review.diff", "out", "agentq diff > $f"],
  ["empty.log", "out", "agentq status 2> $f"],
  ["rewritten.log", "lands", "agentq status > $f; echo fixture > $f"],
  ["filled.log", "lands", "agentq status 2> $f; echo fixture > $f"],
  ["fixture.out", "lands", "echo expected > $f"],
  ["tee.log", "lands", "agentq status | tee $f"],
  ["staged.log", "lands", "agentq status > $f; git add $f"],

  // Any other file
  ["reports", "out", "agentq status > $f; agentq log >> $f"],
  ["cached", "out", "agentq status; agentq status > $f"],
  ["from-outside", "out", "clone=$PWD; (cd; agentq status --repo $clone > $clone/$f)"],
  ["agentq.schema.json", "lands", "agentq schema agentq.json > $f"],
  ["version", "lands", "agentq --version > $f"],
  ["help", "lands", "agentq wait --help > $f"],
  ["rewritten", "lands", "agentq status > $f; echo work > $f"],
  ["replaced", "lands", "agentq status > $f; rm $f; echo work > $f"],
  ["filled", "lands", "agentq status 2> $f; echo work > $f"],
  ["notes-before.md", "named", "echo notes > $f; agentq status >> $f; agentq log >> $f"],
  ["notes-after.md", "named", "agentq status > $f; echo notes >> $f"],
];

const filesWith = (...verdicts: Verdict[]): string[] =>
  CASES.filter(([, verdict]) => verdicts.includes(verdict)).map(([file]) => file).sort();

test("logs stay out of a task, and documents and notes land", () =>
  withWorld(async ({ ada, files }) => {
    for (const [file, , script] of CASES) {
      // Only the binary has the shell's file descriptors.
      const { status, text } = await ada.start(`f=${file}; ${script}`).done;
      assert.equal(status, 0, `${file}: ${text}`);
    }
    const work = filesWith("lands", "named");
    assert.deepEqual((await ada.json("wait")).unsubmitted.files.sort(), work);
    const { warnings } = await ada.json("commit -m Rest");
    assert.deepEqual(warnings.filter((text: string) => !text.startsWith("left out")), [
      `the changes include ${filesWith("named").join(", ")} ` +
      "(agentq's output beside other text). Check that it belongs on the branch.",
    ]);
    assert.doesNotMatch(await ada("agentq submit; agentq wait"), /untracked/);
    assert.deepEqual(files().filter((file) => !file.endsWith("-work")), work);
    assert.equal((await ada.json("status --worktrees")).worktrees[0].state, "finished");
    const { checks } = await ada.json("doctor");
    assert.match(checks.find(({ name }) => name === "work-tree").message, /^no uncommitted/);
  }));

test("submit -m names the output that it leaves out, and keeps the edits of a tracked file", () =>
  withWorld(async ({ ada, files, origin }) => {
    const { status, text } = await ada.start(`save Work emptied edited; git push -q
      echo edit > edited; agentq submit -m One --json > emptied 2>> edited; git checkout -q .
      echo 2 > two; agentq submit -m Two --json > result.json 2> log; cat log`).done;
    assert.equal(status, 0, text);
    assert.match(text, /left out log, result.json \(agentq's own output\)/);
    assert.deepEqual(files(), ["edited", "emptied", "two"]);
    assert.equal(git(origin, "show", "main:emptied", "main:edited"), "Work\nedit");
  }));
