/** Which findings of a job's submit are scrubbed from its commits before the agent starts again. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { createClient } from "../../src/landing/client/commands/mod.ts";
import { submit } from "../../src/run/job/submit.ts";
import { fold } from "../../src/run/rules/fold.ts";
import { TOKENS } from "../helpers/dummy-secrets.ts";
import { commit, git, makeRepo, tempDir } from "../helpers/git.ts";
import { event, open, ran } from "./stories.ts";

/** Submits a job whose agent has committed `files`, and returns the stop that is recorded. */
async function stopOf(title, files, prePush) {
  const [root, seed] = [tempDir(), makeRepo()];
  const tip = commit(seed, "Begin", { "notes.txt": "one\n" });
  git(root, "clone", "-q", "--bare", seed, "origin.git");
  git(
    root,
    "clone",
    "-q",
    "-c",
    "user.name=A",
    "-c",
    "user.email=a@example.com",
    "origin.git",
    "job",
  );
  const clone = join(root, "job");
  commit(clone, "Work", files);
  if (prePush) {
    fs.writeFileSync(join(clone, ".git/hooks/pre-push"), `#!/bin/sh\n${prePush}\n`, {
      mode: 0o755,
    });
  }

  const job = fold([event("cloned", { path: clone }), open("job", null, tip), ...ran("done")]);
  const key = { task: null, other: null };
  const events = [];
  await submit({
    run: { options: { checks: { verifyCmd: "true" } }, target: { branch: "main" } },
    record: { id: "job", token: "token", title, job },
    place: {
      hasEdits: async () => false,
      use: (call) => call(createClient({ repo: clone })),
      note: async (one) => events.push(one),
    },
    readKey: async () => key,
    assertHeld: async () => {},
  }, key);
  assert.deepEqual(events.map(({ type }) => type), ["stopped"]);
  return events[0].stop;
}

test("a secret in a commit is scrubbed", async () => {
  const { kind, reason, needsScrub } = await stopOf("Work", { "key.txt": `${TOKENS.aws}\n` });
  assert.match(reason, /key\.txt/);
  assert.deepEqual([kind, needsScrub], ["finding", true]);
});

test("a secret in the title is not, because no file has it", async () => {
  const { kind, reason, needsScrub } = await stopOf(`Use ${TOKENS.aws}`, { "notes.txt": "two\n" });
  assert.match(reason, /title contains/);
  assert.deepEqual([kind, needsScrub], ["finding", false]);
});

test("a hook's refusal goes back to the agent as it is", async () => {
  const hook = "echo 'lint fails'; exit 1";
  const { kind, detail, needsScrub } = await stopOf("Work", { "notes.txt": "two\n" }, hook);
  assert.match(detail, /lint fails/);
  assert.deepEqual([kind, needsScrub], ["finding", false]);
});
