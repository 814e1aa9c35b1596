/** The guard on each path by which a candidate leaves the machine, and the commands that it suggests. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { dummy, TOKENS } from "../../helpers/dummy-secrets.ts";
import { git, write } from "../../helpers/git.ts";
import { agentCommit, run, runJson } from "../harness/agent.ts";
import { allRefs } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { overOne } from "../harness/transports.ts";
import { follow, holds, newWorld, refusal } from "./world.ts";

const SOURCE = `// settings\nconst token = "${TOKENS.github}";\n`;

overOne("https", "scrub takes secrets out of every unlanded commit", async (make) => {
  const { origin, ada, files } = newWorld({ method: "squash" }, make);
  const password = dummy(20);
  const added = { ".env": `PASSWORD=${password}\n`, "node_modules/x/index.js": "1\n" };
  agentCommit(ada, { ...added, "app.js": SOURCE }, `Use ${TOKENS.npm}`);
  agentCommit(ada, { "app.js": "const token = process.env.TOKEN;\n" });
  const before = allRefs(origin);
  await refusal(ada, ["try"]);
  const error = await refusal(ada, ["submit"]);
  assert.deepEqual(error.details.findings.map(({ path, line }) => [path, line]), [
    [".env", null],
    ["app.js", 2],
    ["node_modules", null],
    [null, 1],
  ]);
  assert.equal(allRefs(origin), before);

  const said = await follow(ada, error.details.command);
  assert.match(said, /Next, repeat your submit command\.\n/);
  await runJson(ada, ["submit"]);
  write(ada.dir, "later", "x\n");
  await runJson(ada, ["commit", "-m", "Later work"]);
  await runJson(ada, ["submit"]);
  assert.deepEqual(files(), ["app.js", "later"]);
  assert.equal(readFileSync(join(ada.dir, ".env"), "utf8"), added[".env"]);
  for (const secret of [password, TOKENS.github, TOKENS.npm]) {
    assert.ok(!holds(origin.dir, secret) && !(JSON.stringify(error) + said).includes(secret));
  }
});

scenario("a scrubbed file that may be work comes back, but only past the guard", async () => {
  const { origin, ada, files } = newWorld();
  write(ada.dir, "my app/.env.test", "MODE=testing\n");
  write(ada.dir, ".env", "A=private\n");
  write(ada.dir, "work", "1\n");
  await follow(ada, (await refusal(ada, ["submit", "-m", "Work"])).details.command);
  write(ada.dir, "work", "2\n");
  const { warnings } = await runJson(ada, ["commit", "-m", "More"]);
  const add = /List it in \.gitignore\. Only if .* run: (.*)/.exec(warnings.join("\n"))[1];
  await follow(ada, `cd 'my app'; PATH=/nowhere; ${add}`);
  const { details } = await refusal(ada, ["submit"]);
  assert.deepEqual(details.findings.map(({ path }) => path), ["my app/.env.test"]);
  await follow(ada, details.allowCommand);
  assert.deepEqual(files(), ["my app/.env.test", "work"]);
  assert.ok(!holds(origin.dir, "A=private"));
});

scenario("a guard that only warns gives no command that adds a possible secret", async () => {
  const { ada } = newWorld({ secrets: { guard: "warn" } });
  agentCommit(ada, { ".env.test": "MODE=testing\n", work: "1\n" });
  await runJson(ada, ["scrub"]);
  write(ada.dir, "work", "2\n");
  const { warnings } = await runJson(ada, ["commit", "-m", "More"]);
  assert.deepEqual(warnings, ["left out .env.test (an environment file). List it in .gitignore."]);
});

scenario("a finding can be accepted, and a path of fixtures allowed", async () => {
  const { ada, files } = newWorld({ secrets: { guard: "refuse", allow: ["fixtures/"] } });
  write(ada.dir, "fixtures/.env", SOURCE);
  write(ada.dir, "app.js", SOURCE);
  const { details } = await refusal(ada, ["submit", "-m", "Add", "--title", "It's a title"]);
  assert.deepEqual(details.findings.map(({ path }) => path), ["app.js"]);
  await follow(ada, `${details.allowCommand} --no-wait`);
  assert.equal((await runJson(ada, ["submit"])).ticket, 0);
  assert.deepEqual(files(), ["app.js", "fixtures/.env"]);

  agentCommit(ada, { "app.js": `${SOURCE}// Published already.\n` });
  await runJson(ada, ["submit"]);
  agentCommit(ada, { "agentq.json": '{"secrets": {"guard": "off"}}', "new.js": TOKENS.gitlab });
  await refusal(ada, ["submit"]);
});

scenario(
  'with "warn", a committed credential gets a warning, and scrub replaces the ticket',
  async () => {
    const { ada, files } = newWorld({ secrets: { guard: "warn" } });
    agentCommit(ada, { "credentials.json": "{}\n", work: "w\n" });
    agentCommit(ada, { more: "m\n" });
    const { warnings } = await runJson(ada, ["submit", "--no-wait"]);
    assert.equal(warnings.filter((text) => text.includes("publishes credentials.json")).length, 1);
    await runJson(ada, ["scrub"]);
    assert.match(
      (await runJson(ada, ["submit"])).warnings.join(),
      /cancelled the earlier version of task 0/,
    );
    assert.deepEqual(files(), ["more", "work"]);
  },
);

scenario("the advice after a conflict does not commit a file that was left out", async () => {
  const { origin, ada, ben } = newWorld();
  agentCommit(ada, { list: "apple\n" });
  await runJson(ada, ["submit"]);
  for (const path of [".env", "list", "venv/pyvenv.cfg"]) write(ben.dir, path, `${path} of Ben\n`);
  const { stdout, stderr } = await run(ben, ["submit", "-m", "Berry"]);
  assert.match(stdout + stderr, /run: agentq reopen 1/);
  const submit = /agentq submit[^`\n]*/.exec(await follow(ben, "agentq reopen 1"))[0];
  write(ben.dir, "list", "apple\nberry\n");
  await follow(ben, `${submit} && agentq wait`);
  assert.equal(git(origin.dir, "show", "main:list"), "apple\nberry");
  assert.ok(!holds(origin.dir, ".env of Ben") && !holds(origin.dir, "cfg of Ben"));
});

scenario("a secret in --verify-cmd is refused, and the quoted variable works", async () => {
  const { origin, ada } = newWorld({ secrets: { guard: "warn" } });
  ada.env.SERVICE_TOKEN = dummy(24, 1);
  agentCommit(ada, { work: "w\n" });
  const { hint } = await refusal(ada, ["submit", "--verify-cmd", `test ${ada.env.SERVICE_TOKEN}`]);
  await follow(ada, `agentq submit ${/--verify-cmd .*/.exec(hint)![0].replace("COMMAND", "test")}`);
  assert.ok(!holds(origin.dir, ada.env.SERVICE_TOKEN));
});

scenario("an offline submit is guarded before it is saved", async () => {
  const { origin, ada } = newWorld();
  git(ada.dir, "config", "remote.origin.url", `${origin.dir}-away`);
  agentCommit(ada, { "app.js": SOURCE });
  await follow(ada, (await refusal(ada, ["submit", "--offline"])).details.command);
  assert.match(git(ada.dir, "show", "HEAD:app.js"), /"REDACTED"/);
  assert.deepEqual((await runJson(ada, ["flush"])).kept, []);
});
