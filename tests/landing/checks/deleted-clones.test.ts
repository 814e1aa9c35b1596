import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { sweepDeletedClones } from "../../../src/landing/queue/objects/deleted-clones.ts";
import { landingRepository } from "../../../src/landing/queue/objects/landing-repository.ts";
import { noteOwner } from "../../../src/landing/queue/objects/owner.ts";
import { commit, git, makeRepo, tempDir, write } from "../../helpers/git.ts";

const FOLDERS = ["clone-tasks", "clones", "refusals", "tasks"];

function sweepAfter(state, days) {
  const time = new Date(Date.now() - days * 24 * 3600_000);
  for (const path of fs.readdirSync(state, { recursive: true })) {
    fs.utimesSync(join(state, path), time, time);
  }
  sweepDeletedClones(state);
  return FOLDERS.map((folder) => fs.readdirSync(join(state, folder)).sort().join(" "));
}

test("the state of a deleted clone goes in time, and that of all others stays", () => {
  const [state, clones, origin] = [tempDir(), tempDir(), makeRepo()];
  for (const text of ["1", "2"]) commit(origin, text, { text });
  for (const name of ["gone", "kept"]) {
    git(clones, "clone", "-q", "--depth=1", `file://${origin}`, name);
    const clone = openRepository(join(clones, name));
    landingRepository(clone, join(state, "clones", name));
    const note = JSON.stringify({ repository: clone.commonDir });
    for (const folder of ["clone-tasks", "refusals", "tasks"]) {
      write(state, `${folder}/${name}/t1.json`, note);
    }
    noteOwner(join(state, "clone-tasks", name), clone.commonDir);
  }
  landingRepository(null, join(state, "clones", "no-clone"));
  const elsewhere = { repository: join(clones, "other"), view: "another container" };
  write(state, "clone-tasks/other/owner.json", JSON.stringify(elsewhere));
  fs.rmSync(join(clones, "gone"), { recursive: true });

  assert.deepEqual([0, 2, 15, 31].map((days) => sweepAfter(state, days)), [
    ["gone kept other", "gone kept no-clone", "gone kept", "gone kept"],
    ["kept other", "gone kept no-clone", "gone kept", "gone kept"],
    ["kept other", "kept no-clone", "gone kept", "gone kept"],
    ["kept other", "kept no-clone", "kept", "kept"],
  ]);
});
