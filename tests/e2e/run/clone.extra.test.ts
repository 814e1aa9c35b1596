/** What a job's clone and its agent take over from the caller, and how other commands treat them. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { commit, git, tempDir, write } from "../../helpers/git.ts";
import { toolPath } from "../harness/agent.ts";
import { holds, withServer } from "../harness/lfs.ts";
import { scenario } from "../harness/scenario.ts";
import { night } from "./world.ts";

const WITH_GIT = "PATH=$PATH:/usr/bin";

const mark = ({ marks }, name: string): string => fs.readFileSync(join(marks, name), "utf8");

scenario("the clone has the remote's host and proxy, and stores no password", async () => {
  const world = await night(
    `${WITH_GIT}; for name in agentqHost proxy; do git config remote.origin.$name; done > $MARKS/seen
    ! grep -rq made-up $AGENTQ_STATE && touch done`,
  );
  const { dir } = world.ada;
  git(dir, "remote", "rename", "origin", "up");
  git(dir, "config", "remote.up.agentqHost", "https://git.example.com");
  git(dir, "config", "remote.up.proxy", "ada:made-up@proxy.example.com");
  await world.enqueue("a");
  await world.run(0, "--max-attempts", "1", "--remote", "up");
  assert.equal(mark(world, "seen"), "https://git.example.com\nada:made-up@proxy.example.com\n");
});

scenario(
  "a file that needs the caller's filter does not land, and nor does the message",
  async () => {
    const world = await night("echo private > $id; echo 'Add notes' > .agentq-message");
    git(world.ada.dir, "config", "filter.strip.clean", "/bin/sed s/private/public/");
    git(world.ada.dir, "config", "filter.strip.smudge", "/bin/sed s/public/private/");
    write(world.ada.dir, ".git/info/attributes", "*.txt filter=strip\n");
    for (const id of ["notes.txt", "plain"]) await world.enqueue(id);
    assert.match((await world.run(1))["notes.txt"].reason, /filter/);
    assert.deepEqual(world.files(), ["agentq.json", "list", "plain"]);
  },
);

scenario("a filter that only cleans is applied, and to the job's own files alone", async () => {
  const world = await night("for name in cat unset; do echo private > new.$name; done");
  const { dir } = world.ada;
  commit(dir, "Add a file that was never cleaned", { "old.cat": "private\n" });
  git(dir, "push", "-q", "origin", "HEAD:main");
  for (const name of ["cat", "unset"]) {
    git(dir, "config", `filter.${name}.clean`, "/bin/sed s/private/public/");
  }
  git(dir, "config", "filter.cat.smudge", "cat");
  git(dir, "config", "filter.cat.required", "true");
  write(dir, ".git/info/attributes", "*.cat filter=cat\n*.unset filter=unset\n");
  await world.enqueue("a");
  await world.run();
  assert.deepEqual(["new.cat", "new.unset", "old.cat"].map(world.show), [
    "public",
    "public",
    "private",
  ]);
});

/** The job `own` submits by itself. */
async function nightWithLfs() {
  const world = await night(
    `echo '*.bin filter=lfs -text' > .gitattributes; printf $id > $id.bin
    test $id = plain || agentq submit -m Own || exit 65`,
    { env: { PATH: `${toolPath()}:/usr/bin:/bin` } },
  );
  git(world.ada.dir, "lfs", "install", "--local");
  for (const id of ["plain", "own"]) await world.enqueue(id);
  return world;
}

scenario("a job's LFS content reaches an origin on disk", async () => {
  const world = await nightWithLfs();
  await world.run(0, "--max-attempts", "1");
  assert.ok(holds(world.origin, "plain") && holds(world.origin, "own"));
});

scenario("a job's LFS content reaches a server", async () => {
  const world = await nightWithLfs();
  await withServer(world.origin, async (url, stored) => {
    git(world.ada.dir, "remote", "set-url", "origin", url);
    const { stderr } = await world.follow("agentq queue size night");
    await world.follow(/which keeps its jobs: (.*)/.exec(stderr)[1]);
    await world.run(0, "--max-attempts", "1");
    assert.deepEqual([...stored.values()].map(String).sort(), ["own", "plain"]);
  });
});

scenario("a job's ticket has a lander, although its submit does not wait", async () => {
  const world = await night(
    "touch work; agentq submit -m Work --no-wait; agentq status --json > $MARKS/status",
  );
  await world.enqueue("a");
  await world.run();
  assert.equal(JSON.parse(mark(world, "status")).unacked, 1);
  assert.doesNotMatch(mark(world, "status"), /no-lander/);
});

scenario("the stop hook lets a job's agent stop", async () => {
  const world = await night(`touch work
    printf '{"session_id":"one","cwd":"%s","hook_event_name":"Stop"}' "$PWD" |
      agentq hook --wait 5 > $MARKS/answer`);
  await world.enqueue("a");
  await world.run();
  assert.equal(mark(world, "answer"), "");
});

scenario("the agent gets the clone's Python environment, or else keeps the caller's", async () => {
  const env = { VIRTUAL_ENV: tempDir() };
  const script =
    `echo "$VIRTUAL_ENV \${PATH%%:*}" > $MARKS/seen; echo $PWD > $MARKS/clone; exit 65`;
  const setup = { run: "mkdir -p .venv/bin", inputs: ["list"] };
  const [own, bare] = [
    await night(script, { env, settings: { setup } }),
    await night(script, { env }),
  ];
  for (const world of [own, bare]) {
    await world.enqueue("a");
    await world.run(1);
  }
  const venv = join(mark(own, "clone").trim(), ".venv");
  assert.equal(mark(own, "seen"), `${venv} ${venv}/bin\n`);
  assert.ok(mark(bare, "seen").startsWith(`${env.VIRTUAL_ENV} `));
});
