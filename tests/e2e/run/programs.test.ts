/** `agentq run --agent`, with an executable that replays what Claude Code has printed. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { commit, git, write } from "../../helpers/git.ts";
import { recording, RESET } from "../../run/recordings/mod.ts";
import { run, runJson, start } from "../harness/agent.ts";
import { scenario, until } from "../harness/scenario.ts";
import { night } from "./world.ts";

/** The script may call `replay NAME`, which ends it. `$reset` replaces the recorded time. */
async function claude(script: string, options = {}) {
  const world = await night(
    `replay() { /bin/sed "s/${RESET}/$reset/" $MARKS/$1.out; exit $(cat $MARKS/$1.status); }\n${script}`,
    options,
  );
  for (const name of ["denied", "limit-subscription", "no-login"]) {
    const { stdout, status } = recording("claude", name);
    write(world.marks, `${name}.out`, stdout);
    write(world.marks, `${name}.status`, String(status));
  }
  fs.symlinkSync(world.program, join(world.marks, "claude"));
  world.ada.env.PATH += `:${world.marks}`;
  const begin = (...flags: string[]) =>
    start(world.ada, ["run", "night", "--until-empty", "--agent", "claude", ...flags]);
  async function finish(expected: number, ...flags: string[]): Promise<string> {
    const { status, stdout, stderr } = await begin(...flags).done;
    assert.equal(status, expected, stdout + stderr);
    return stdout + stderr;
  }
  const jobs = async () => (await runJson(world.ada, ["run", "night", "--status"])).jobs;
  return { ...world, begin, finish, jobs };
}

scenario("a lone job keeps its edits at a limit, and waits until the reported time", async () => {
  const world = await claude(`if once limit; then
    echo early > early; reset=$(($(date +%s) + 3)); echo $reset > $MARKS/reset; replay limit-subscription
  fi
  date +%s > late; printf '%s\\n' "$@" > words; replay denied`);
  await world.enqueue("one");
  assert.match(
    await world.finish(0, "--max-attempts", "1", "--", "--model", "opus"),
    /limit to reset/,
  );
  assert.equal(world.show("early"), "early");
  assert.ok(
    Number(world.show("late")) >= Number(fs.readFileSync(join(world.marks, "reset"), "utf8")),
  );
  assert.equal(world.runs().length, 2);
  assert.match(world.show("words"), /^Bash\(test ! -e broken \*\)$[^]*--model\nopus$/m);
});

scenario("a bad login ends the run at once with its cause, and uses no attempt", async () => {
  const world = await claude(
    `once login && replay no-login; echo $AGENTQ_ATTEMPT > $id; replay denied`,
  );
  for (const id of ["one", "two"]) await world.enqueue(id);
  assert.match(await world.finish(1), /cannot log in: Not logged in/);
  assert.deepEqual(world.runs(), ["one job"]);
  await world.finish(0);
  assert.deepEqual([world.show("one"), world.show("two")], ["1", "1"]);
});

scenario(
  "status shows the current step, the cost and denied tools, and --max-cost ends the run",
  async () => {
    const world = await claude(`echo $id > $id; /usr/bin/head -n 3 $MARKS/denied.out
  until test -e $MARKS/go; do sleep 0.05; done; replay denied`);
    for (const id of ["one", "two"]) await world.enqueue(id);
    const night = world.finish(1, "--max-cost", "0.02");
    await until(
      "the current step",
      async () => (await world.jobs()).some(({ activity }) => activity === "Bash: ./wide.sh"),
    );
    write(world.marks, "go", "");
    assert.match(await night, /it has spent \$0\.02 of \$0\.02/);
    assert.deepEqual(world.runs(), ["one job"]);
    const { stdout } = await run(world.ada, ["run", "night", "--status", "one"]);
    assert.match(stdout, /denied tools: Bash: \.\/wide\.sh, Bash: touch x\n[^]*Cost: +\$0\.02\n/);
  },
);

scenario("a cap without costs, and an unknown or missing program, take no job", async () => {
  const world = await claude("");
  await world.enqueue("one");
  for (
    const [flags, words] of [
      [["--max-cost", "1", "--", world.program], /a plain command reports no cost[^]*--max-runs/],
      [["--max-cost", "1", "--agent", "codex"], /codex reports no cost/],
      [["--fail-status", "3", "--agent", "claude"], /apply only to a plain command/],
      [["--max-cost", "$1", "--agent", "claude"], /takes a positive number/],
      [["--agent", "aider"], /no agent program "aider"[^]*claude, codex, gemini/],
      [["--agent", "gemini"], /no program "gemini"[^]*PATH/],
    ]
  ) {
    const { status, stderr } = await run(world.ada, ["run", "night", "--until-empty", ...flags]);
    assert.equal(status, flags.includes("gemini") ? 2 : 64, stderr);
    assert.match(stderr, words);
  }
  assert.deepEqual(world.runs(), []);
});

scenario("the exit statuses 65 and 75 of a known program are plain failures", async () => {
  const world = await claude(
    "once a && exit 65; once b && exit 75; echo $AGENTQ_ATTEMPT > $id; replay denied",
  );
  await world.enqueue("one");
  await world.finish(0);
  assert.equal(world.show("one"), "3");
});

scenario(
  "a job that changes a program's permissions lands only by the printed command",
  async () => {
    const world = await claude(`mkdir .gemini; echo {} > .gemini/settings.json; replay denied`);
    await world.enqueue("one");
    const output = await world.finish(1);
    assert.match(output, /changes \.gemini\/settings\.json, from which/);
    assert.deepEqual(world.files(), ["agentq.json", "list"]);
    await world.follow(/agentq .*submit .*/.exec(output)[0]);
    assert.equal(world.show(".gemini/settings.json"), "{}");
  },
);

scenario("a paused job does not go on with settings that it has changed", async () => {
  const world = await claude(`if once login; then
    mkdir .claude; echo {} > .claude/settings.json; touch one; replay no-login
  fi; replay denied`);
  await world.enqueue("one");
  await world.finish(1);
  assert.match(await world.finish(1), /this job has changed: \.claude\/settings\.json/);
  assert.equal(world.runs().length, 1);
  const [{ clone }] = await world.jobs();
  fs.rmSync(join(clone, ".claude/settings.json"));
  await world.follow("agentq queue failed retry night one");
  await world.finish(0);
  assert.deepEqual(world.files(), ["agentq.json", "list", "one"]);
});

scenario("--max-cost counts a run that has died, but not one that has ended", async () => {
  const world = await claude(`[ $id = two ] && once hang && exec sleep 60
  echo $id > $id; replay denied`);
  for (const id of ["one", "two"]) await world.enqueue(id);
  const first = world.begin("--max-cost", "0.04");
  await until("the second start", () => world.runs().length === 2);
  first.child.kill("SIGKILL");
  await first.done;
  assert.match(await world.finish(1, "--max-cost", "0.04"), /\$0\.05 of \$0\.04, counting a run/);
  assert.equal(world.runs().length, 2);
  await world.finish(0, "--max-cost", "0.04");
});

scenario("a repair gets the settings that have landed meanwhile", async () => {
  const world = await claude(`case $round in
    job) touch broken; until test -e $MARKS/go; do sleep 0.05; done ;;
    repair) rm broken; cp .git/agentq-claude.json seen ;;
  esac; replay denied`);
  await world.enqueue("one");
  const night = world.finish(0);
  await until("the start", () => world.runs().length === 1);
  const settings = '{"permissions":{"deny":["WebFetch"]}}';
  commit(world.ada.dir, "Deny a tool", { ".claude/settings.json": settings });
  git(world.ada.dir, "push", "-q", "origin", "HEAD:main");
  write(world.marks, "go", "");
  await night;
  assert.deepEqual(JSON.parse(world.show("seen")).permissions, { deny: ["WebFetch"] });
});

scenario(
  "broken settings end the run, and the job lands once the branch has corrected them",
  async () => {
    const world = await claude("echo $AGENTQ_ATTEMPT > $id; replay denied");
    function push(settings: string): void {
      commit(world.ada.dir, "Change the settings", { ".claude/settings.json": settings });
      git(world.ada.dir, "push", "-q", "origin", "HEAD:main");
    }
    push("{");
    await world.enqueue("one");
    assert.match(await world.finish(2), /\.claude\/settings\.json cannot be parsed/);
    assert.deepEqual(world.runs(), []);
    push("{}");
    await world.finish(0);
    assert.equal(world.show("one"), "1");
  },
);
