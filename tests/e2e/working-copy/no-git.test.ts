/** An agent without git does its whole job. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { WORKING_COPY_DOCUMENTS } from "../../../src/landing/clone/working-copy/schemas.ts";
import { git, write } from "../../helpers/git.ts";
import { overOne } from "../harness/transports.ts";
import { type Agent, runJson } from "../harness/agent.ts";
import { SHARED_FILE } from "../harness/origin.ts";
import { assertSound, cloned, committed, read } from "./agents.ts";

/** Runs a command and checks its document against the schema. */
async function checked(agent: Agent, args: string[], status = 0) {
  const document = await runJson(agent, args, status);
  assert.deepEqual(WORKING_COPY_DOCUMENTS[document.schema]!.parse(document), document);
  return document;
}

overOne("https", "two agents clone, edit, submit, conflict, abort and sync", async (make) => {
  const origin = make();
  const [ada, ben] = [await cloned(origin, "ada"), await cloned(origin, "ben")];
  const edit = (text: string) => SHARED_FILE.replace("line 5\n", text);

  await committed(ada, { "shared.txt": edit("ada\n"), "new/ada.txt": "a\n" });
  assert.equal((await runJson(ada, ["submit"])).outcome, "landed");

  write(ben.dir, "shared.txt", edit("ben\n"));
  assert.deepEqual((await checked(ben, ["diff"])).files, [
    { path: "shared.txt", status: "modified", binary: false, added: 1, removed: 1 },
  ]);
  const mine = await checked(ben, ["commit", "-m", "Ben's line"]);
  assert.equal((await runJson(ben, ["submit"], 1)).reason, "merge refused");
  assert.match(read(ben, "shared.txt"), /^<<<<<<< /m);

  assert.equal((await checked(ben, ["sync", "--abort"])).outcome, "aborted");
  assert.equal(read(ben, "shared.txt"), edit("ben\n"));
  assert.equal(existsSync(join(ben.dir, "new")), false);
  assertSound(ben);

  for (let i = 0; i < 2; i++) {
    const conflict = await checked(ben, ["sync"], 1);
    assert.deepEqual([conflict.merging, conflict.conflicts[0].path], [true, "shared.txt"]);
  }
  assert.equal((await runJson(ben, ["commit"], 1)).error.code, "conflict-markers");
  write(ben.dir, "shared.txt", edit("ada\nben\n"));
  const merge = await checked(ben, ["commit"]);
  assert.deepEqual(merge.parents, [mine.commit, git(origin.dir, "rev-parse", "main")]);
  assert.equal(
    git(ben.dir, "log", "-1", "--format=%B"),
    "Merge remote-tracking branch 'origin/main'\n",
  );
  assert.equal((await runJson(ben, ["submit"])).outcome, "landed");

  assert.equal((await checked(ada, ["sync"])).outcome, "fast-forward");
  assert.equal((await checked(ben, ["sync"])).outcome, "up-to-date");
  const tip = git(origin.dir, "rev-parse", "main");
  for (const agent of [ada, ben]) {
    assertSound(agent);
    assert.equal(git(agent.dir, "rev-parse", "HEAD", "origin/main"), `${tip}\n${tip}`);
    assert.equal(read(agent, "shared.txt"), edit("ada\nben\n"));
  }
});
