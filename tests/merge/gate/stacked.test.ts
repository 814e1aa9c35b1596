/** The gate on the rewrite of a ticket that is stacked on another. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { history, refusal } from "./history.ts";

for (const newer of ["the branch", "the parent"]) {
  test(`a stacked repair that merges the branch is judged by its own change, if ${newer} is newer`, () => {
    const { commit, judge } = history();
    const root = commit({ list: "start\n" });
    const replacedBase = commit({ list: "start\n", parent: "parent\n" }, [root]);
    const replaces = commit({ list: "start\nown\n", parent: "parent\n" }, [replacedBase]);
    const repaired = { parent: "parent\n", fix: "fix\n" };
    const makers = [
      () => commit({ list: "start\n", ...repaired }, [root]),
      () => commit({ list: "start\ntheirs\n" }, [root]),
    ];
    const [parent, branch] = newer === "the branch"
      ? makers.map((make) => make())
      : makers.toReversed().map((make) => make()).reverse();
    const replayed = commit({ list: "start\nown\n", ...repaired }, [parent]);
    const tip = commit({ list: "start\ntheirs\n", ...repaired }, [branch, parent]);
    const verdictOn = (list) =>
      judge(tip, commit({ list, ...repaired }, [replayed, branch]), { replaces, replacedBase });

    assert.deepEqual(verdictOn("start\nown\ntheirs\n"), { ok: true });
    assert.deepEqual(refusal(verdictOn("start\nown\n")).files, ["list"]);
  });
}
