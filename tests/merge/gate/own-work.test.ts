/** What an agent may do with its own work: reword a line that has not landed, and land reverted work again. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  diffIn,
  type Files,
  filesOf,
  history,
  idsIn,
  judgeMerge,
  padded,
  refusal,
} from "./history.ts";

const THEIRS = "- add `example()` to show a sample value\n";
const OWN = "- add `retired()` to show a notice in the help\n";
const reworded = (line: string): string => line.replace("add ", "");
const resolve = (result: string) => judgeMerge(["", THEIRS, OWN, result]);

test("a resolution may reword the candidate's own line", () => {
  assert.deepEqual(resolve(THEIRS + reworded(OWN)), { ok: true });
  const [theirs, own] = ["check(parse(a));\n", "verify(format(b), c);\n"];
  assert.deepEqual(judgeMerge(["", theirs, own, `${theirs}check(format(b), c);\n`]), { ok: true });
});

test("it may not reword the branch's line, or drop either one", () => {
  for (const result of [reworded(THEIRS) + OWN, OWN, reworded(OWN)]) {
    assert.deepEqual(diffIn(resolve(result)), [`-${THEIRS.trim()}`]);
  }
  for (
    const result of [
      THEIRS,
      `${THEIRS}- add \`other()\` to show a list\n`,
      THEIRS.replace("value", "value too"),
    ]
  ) {
    assert.deepEqual(diffIn(resolve(result)), [`-${OWN.trim()}`]);
  }
});

test("a landed line is not the candidate's own because an unlanded commit has it", () => {
  const { commit, judge } = history();
  const root = commit(filesOf(""));
  const tip = commit(filesOf(THEIRS), [root]);
  const parents = [commit({ ...filesOf(THEIRS), g: "g\n" }, [tip]), commit(filesOf(OWN), [root])];
  const merge = (text: string) => judge(tip, commit({ ...filesOf(text), g: "g\n" }, parents));
  refusal(merge(reworded(THEIRS) + OWN));
  assert.deepEqual(merge(THEIRS + reworded(OWN)), { ok: true });
});

const WITHOUT = { f: padded("") };
const WITH = { f: padded("feature\n"), g: "feature\n" };
const REPAIRED = { ...WITH, repair: "repair\n" };

function afterRevert(
  steps: [Files, string][],
  revertMessage = 'Revert "Feature"',
  accepts: string[] = [],
) {
  const { commit, judge } = history();
  const tip = commit(WITHOUT, [commit(WITH, [commit(WITHOUT)], "Feature")], revertMessage);
  return judge(tip, steps.reduce((at, [files, title]) => commit(files, [at], title), tip), {
    accepts,
  });
}

test("reverted work lands again with a repair", () => {
  assert.deepEqual(afterRevert([[WITH, "Again"], [REPAIRED, "Repair"]]), { ok: true });
  assert.deepEqual(afterRevert([[{ f: WITH.f }, "One"], [WITH, "Two"], [REPAIRED, "Repair"]]), {
    ok: true,
  });
  assert.deepEqual(
    afterRevert([[{ ...WITHOUT, repair: "repair\n" }, "Repair"], [REPAIRED, "Again"]]),
    { ok: true },
  );
  assert.deepEqual(afterRevert([[REPAIRED, "Feature"]]), { ok: true });
});

test("a commit of its own does not excuse undoing a landing that is no revert", () => {
  refusal(afterRevert([[WITH, "Again"], [REPAIRED, "Repair"]], "Remove the feature"));
});

test("other work that brings it back is asked about, and the first command removes nothing", () => {
  refusal(afterRevert([[{ ...WITH, f: `own\n${WITH.f}` }, "Other work"]]));
  const verdict = refusal(afterRevert([[REPAIRED, "Other work"]]));
  const [id] = idsIn(verdict);
  assert.deepEqual(
    verdict.report.replace(/\b[0-9a-f]{12}\b/g, "REVERT").split("\n").slice(-3, -1),
    [
      `That brings reverted work back. Only if your task is to land it again, run: agentq submit --accept ${id}`,
      "Otherwise it came from an outdated copy of the files. Then run `git cherry-pick -m 1 REVERT` and `agentq submit`.",
    ],
  );
  assert.deepEqual(afterRevert([[REPAIRED, "Other work"]], undefined, [id]), { ok: true });
});
