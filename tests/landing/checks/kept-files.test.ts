/** The new files of a failed run stay beside its log. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { basename, join } from "node:path";
import { test } from "node:test";
import { KEPT_LIMITS, readKeptFiles } from "../../../src/landing/checks/runs/kept-files.ts";
import { logDirectory, logPath, pruneLogs } from "../../../src/landing/checks/runs/logs.ts";
import { write } from "../../helpers/git.ts";
import { project } from "./project.ts";
import { openRunner } from "./setting.ts";

async function branch(files = {}) {
  const { machine, base, candidate } = project(files);
  const { request, run } = await openRunner(machine);
  async function check(command) {
    const { id, outcome } = await run(await request(base, [candidate()], command));
    const log = logPath(machine.state, id);
    return { ...outcome, log, kept: readKeptFiles(log) };
  }
  return { ...machine, check };
}

const filesIn = (folder) =>
  fs.readdirSync(folder, { recursive: true }).filter((path) =>
    !fs.lstatSync(join(folder, path)).isDirectory()
  ).sort();

test("a failed run keeps its new files, but no cache, link, local file or secret", async () => {
  const { check, clone, state } = await branch({
    "agentq.json": JSON.stringify({ requires: "0.15", localFiles: [".env"] }),
    ".gitignore": ".env\nnode_modules\ndist\n",
  });
  write(clone, ".env", "API_TOKEN=q7Lm2Xr9Vb4Kp8Zt\n");
  const { kept, report } = await check(
    "test -e .env && mkdir dist node_modules && echo shot >dist/é.png && touch new node_modules/x; " +
      "cp .env .env.test; ln -s README link; mkfifo pipe; echo more >>README; exit 1",
  );
  assert.deepEqual(filesIn(kept.folder), ["dist/é.png", "new"]);
  assert.equal(fs.readFileSync(join(kept.folder, "dist/é.png"), "utf8"), "shot\n");
  assert.equal(fs.statSync(kept.folder).mode & 0o077, 0);
  assert.ok(!report.includes(logDirectory(state)), "the report is published");

  const next = await check("test ! -e dist && test ! -e new && touch other");
  assert.deepEqual([next.failed, next.kept], [null, null]);
  assert.equal((await check("exit 1")).kept, null);
});

test("the files that the output names come first, and the others are counted", async () => {
  const { check } = await branch();
  const size = KEPT_LIMITS.bytes * 3 / 4;
  const { kept } = await check(
    `truncate -s ${size} trace.zip build.bin; touch -t 200001010000 trace.zip; touch small; ` +
      'echo "see $PWD/trace.zip."; exit 1',
  );
  assert.deepEqual([filesIn(kept.folder), kept.omitted], [["small", "trace.zip"], 1]);
});

test("the files go with their log, and never push it out", async () => {
  const { check, state } = await branch();
  const runs = [];
  for (let i = 0; i < 3; i++) runs.push(await check("touch report; exit 1"));
  const [old, orphan, recent] = runs;
  fs.utimesSync(old.log, 0, 0);
  // An earlier version removes only the log.
  fs.rmSync(orphan.log);
  pruneLogs(state);
  assert.deepEqual(runs.map(({ kept }) => fs.existsSync(kept.folder)), [false, false, true]);
  assert.deepEqual(runs.map(({ log }) => readKeptFiles(log)), [null, null, recent.kept]);

  const record = JSON.stringify({ bytes: KEPT_LIMITS.total + 1, omitted: 0 });
  fs.writeFileSync(`${recent.kept.folder}.json`, record);
  pruneLogs(state);
  assert.deepEqual(fs.readdirSync(logDirectory(state)), [basename(recent.log)]);
});

test("a large file is searched for known secrets, and may look like it has a token", async () => {
  const { check, clone } = await branch({
    "agentq.json": JSON.stringify({ requires: "0.15", localFiles: [".env"] }),
    ".gitignore": ".env\n",
  });
  write(clone, ".env", "API_TOKEN=q7Lm2Xr9Vb4Kp8Zt\n");
  const { kept } = await check(
    "seq 200000 | tee requests trace >/dev/null; cat .env >>requests; " +
      "echo Bearer 0123456789abcdefgh >>trace; exit 1",
  );
  assert.deepEqual([filesIn(kept.folder), kept.omitted], [["trace"], 1]);
});
