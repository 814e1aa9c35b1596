/** Follows the generated AGENTS.md and skill word for word, with the settings that `init` writes. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { AGENTS_SECTION, SKILL } from "../../../src/landing/setup/init/instructions.ts";
import { TOKENS } from "../../helpers/dummy-secrets.ts";
import { git, write } from "../../helpers/git.ts";
import { run, runJson } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";
import { addWorktree, makeLaptop } from "./laptop.ts";

const TAUGHT = new Set((AGENTS_SECTION + SKILL).match(/(?<=`|```sh\n)agentq [^`\n]+/g));
const SUBMIT = 'agentq submit -m "Describe the change" --background';
const WAIT = "agentq wait --wait-timeout SECONDS";
const REOPEN = "agentq reopen TASK";
const REPAIR = "agentq submit --background";
const COMMIT = 'agentq commit -m "…"';

const read = (agent, path) => fs.readFileSync(join(agent.dir, path), "utf8");

scenario("every command in the instructions does what they say", async () => {
  const followed = new Set();
  let ticket;
  let task;
  let commit = "";
  /** Runs a command of the instructions. N is the newest ticket, and TASK the newest task. */
  async function follow(agent, command, status = 0, ...added) {
    followed.add(command);
    const values = {
      N: String(ticket),
      TASK: task,
      COMMIT: commit,
      SECONDS: "60",
      NAME: "release",
      TEXT: "test.sh",
    };
    const words = command.match(/"[^"]*"|\S+/g).slice(1)
      .map((word) => values[word] ?? word.replaceAll('"', ""));
    const document = await runJson(agent, [...words, ...added], status);
    ticket = document.ticket ?? ticket;
    task = document.task ?? task;
    return document;
  }
  async function land(agent, command = SUBMIT, ...added) {
    const document = await follow(agent, command, 0, ...added);
    await follow(agent, WAIT);
    return document;
  }
  const main = makeLaptop({ text: "old\n", image: "\0old", "test.sh": "test ! -e broken\n" });
  const { origin } = await runJson(main, ["init", "--verify-cmd", "sh test.sh"]);
  const config = { ...JSON.parse(read(main, "agentq.json")), protect: ["test.sh"] };
  write(main.dir, "agentq.json", JSON.stringify(config));
  await follow(main, "agentq init");
  await follow(main, "agentq init --try");
  await follow(main, "agentq init --try --only TEXT");
  await follow(main, "agentq init --try --clean");
  await land(main);
  await follow(main, "agentq start");
  // A project may ignore the folder of the skill.
  assert.doesNotMatch(AGENTS_SECTION, /SKILL\.md/);
  const [ada, ben, cy, dan] = ["ada", "ben", "cy", "dan"].map((name) => addWorktree(main, name));
  const onBranch = (path) => git(origin.path, "show", `main:${path}`);

  assert.equal((await follow(ada, "agentq warm --here")).outcome, "no-setup");

  // A landing, with a file that is left out.
  write(ada.dir, "text", "ada\n");
  write(ada.dir, "image", "\0ada");
  assert.equal((await follow(ada, "agentq diff --stat")).files.length, 2);
  followed.add("agentq diff");
  assert.match((await run(ada, ["diff"])).stdout, /^-old\n\+ada$/m);
  write(ada.dir, ".env", "KEY=1\n");
  assert.match((await land(ada)).warnings.join(), /\.env/);
  fs.rmSync(join(ada.dir, ".env"));
  await follow(ada, "agentq start");

  // A conflict that submit has marked.
  write(ben.dir, "text", "ben\n");
  assert.equal((await follow(ben, SUBMIT, 1)).reason, "merge refused");
  assert.match(read(ben, "text"), /^<{7}/);
  await follow(ben, REOPEN);
  write(ben.dir, "text", "ada\nben\n");
  await land(ben, REPAIR);

  // A resolution that is aborted, and then drops lines on purpose.
  write(cy.dir, "text", "cy\n");
  await follow(cy, SUBMIT, 1);
  await follow(cy, REOPEN);
  await follow(cy, "agentq reopen --abort");
  assert.equal(read(cy, "text"), "cy\n");
  await follow(cy, WAIT, 1);
  await follow(cy, REOPEN);
  assert.match(read(cy, "text"), /^<{7}/);
  write(cy.dir, "text", "cy\n");
  const { report } = await follow(cy, REPAIR, 1);
  await land(cy, REPAIR, .../--accept \w+/.exec(report)[0].split(" "));
  assert.equal(onBranch("text"), "cy");

  // A conflict that never gets markers.
  write(dan.dir, "image", "\0dan");
  await follow(dan, SUBMIT, 1);
  await follow(dan, REOPEN);
  write(dan.dir, "image", "\0ada and dan");
  await follow(dan, COMMIT);
  await land(dan, REPAIR);
  assert.equal(onBranch("image"), "\0ada and dan");

  // A failed check, then an urgent revert of the repaired ticket.
  write(ada.dir, "broken", "feature\n");
  await follow(ada, SUBMIT, 0, "--jobs", "0");
  assert.equal((await follow(ada, WAIT, 1)).results[0].reason, "verify command failed");
  assert.equal((await follow(ada, "agentq try", 1)).reason, "verify command failed");
  await follow(ada, REOPEN);
  fs.renameSync(join(ada.dir, "broken"), join(ada.dir, "feature"));
  await follow(ada, COMMIT);
  await follow(ada, "agentq try");
  await land(ada, REPAIR);
  assert.equal(onBranch("feature"), "feature");
  await follow(ada, "agentq revert N --wait-timeout 60", 0, "--urgent");
  await follow(ada, "agentq start");
  assert.ok(!fs.existsSync(join(ada.dir, "feature")));

  // A direct push.
  write(ada.dir, "text", "pushed\n");
  await follow(ada, COMMIT);
  git(ada.dir, "push", "origin", "HEAD:main");
  [{ commit }] = (await follow(ada, "agentq status")).bypassed.commits;
  assert.match((await follow(ada, "agentq show COMMIT --patch")).patch, /^\+pushed/m);
  await follow(ada, "agentq revert COMMIT --wait-timeout 60");
  await follow(ada, "agentq start");
  assert.equal(read(ada, "text"), "cy\n");

  // A protected path.
  write(ada.dir, "test.sh", "test ! -f broken\n");
  assert.match((await follow(ada, SUBMIT, 1)).report, /protect/);
  await land(ada, REPAIR, "--allow-protected");
  await follow(ada, "agentq start");

  // A token in the source.
  write(ada.dir, "client", TOKENS.github);
  assert.equal((await follow(ada, SUBMIT, 1)).error.code, "secret-found");
  assert.deepEqual((await follow(ada, "agentq scrub")).toEdit, ["client"]);
  write(ada.dir, "client", "$TOKEN\n");
  await land(ada);
  await follow(ada, "agentq start");

  // Abandoned work.
  write(ada.dir, "idea", "bad\n");
  await follow(ada, SUBMIT, 0, "--jobs", "0");
  assert.equal((await follow(ada, "agentq diff --outgoing")).commits.length, 1);
  await follow(ada, "agentq abandon TASK --keep-above");
  assert.ok(!fs.existsSync(join(ada.dir, "idea")));

  // Another branch.
  git(origin.path, "branch", "release", "main~");
  await follow(ada, "agentq start --branch NAME");
  write(ada.dir, "hotfix", "fix\n");
  await land(ada);
  assert.equal(git(origin.path, "show", "release:hotfix"), "fix");
  await follow(ada, "agentq start");
  await follow(ada, "agentq doctor");

  // Another agent's refused task.
  await follow(ben, "agentq start");
  write(ben.dir, "broken", "orphan\n");
  await runJson(ben, ["submit", "-m", "Add an orphan", "--no-wait"]);
  await follow(ada, "agentq wait --all", 1);
  await follow(ada, "agentq reopen --next");
  fs.renameSync(join(ada.dir, "broken"), join(ada.dir, "orphan"));
  await follow(ada, REPAIR);
  await follow(ada, "agentq wait --all");
  assert.equal(onBranch("orphan"), "orphan");

  // The tests of hosts land pull requests. This origin has none.
  ticket = 1;
  const { error } = await follow(ada, "agentq submit --pr N --wait-timeout 60", 2);
  assert.equal(error.code, "host-unsupported");

  assert.deepEqual(followed, TAUGHT);
  assert.equal(git(origin.path, "log", "--merges", "main"), "");
  assert.equal(git(origin.path, "log", "main", "--", "broken", ".env", "idea", "hotfix"), "");
});
