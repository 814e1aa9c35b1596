/**
 * Plays seeded nights on two hosts that share a job queue, with kills, caps, cancels, retries, reused ids, usage limits
 * and agents that misbehave. Only the origin, the queue and the printed summaries are used to judge them.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import process from "node:process";
import { openBackend, runStatus } from "../../../mod.ts";
import { seededRandom } from "../../crash/simulated-files.ts";
import { git, tempDir } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { makeAgent, run, start } from "../harness/agent.ts";
import { logLines } from "../harness/origin.ts";
import { scenario, sleep } from "../harness/scenario.ts";
import { night } from "./world.ts";

/** A job NAME is whole if the branch has NAME.1 and NAME.2, with one line each. No other file may land. */
const HABITS = {
  plain: "work",
  commits: "work; save",
  submits: 'work; agentq submit -m "$name" --no-wait',
  commitsAndSubmits: "work; save; agentq submit --no-wait",
  pushes:
    "test $round = repair && rm -f broken || { work; touch broken; save; git push -q; true; }",
  failsOnce: `case $prompt in *interrupted*) git tag -d v1; git reset -q --hard @{u} ;; esac
    if once $name; then touch junk; save; git tag v1; exit 1; fi; git tag v1 && work`,
  pauses: "test -e $name.1 || echo done > $name.1; once $name && exit 75; echo done > $name.2",
  leavesAWatcher: `setsid sh -c 'for n in $(seq 40); do touch "$0/junk"; sleep 0.1; done' "$PWD" \
    </dev/null >/dev/null 2>&1 & exit 65`,
  stashesHalf:
    "test $round = repair || { echo done > $name.2; git stash -qu; echo done > $name.1; }",
  hopeless: "test $round = repair || work; date +%N > broken",
  needsARetry: "test -e $MARKS/retried || exit 65; work",
  isCancelled: "work; agentq queue cancel night $id --running",
  isSlow: `reuse; test -e $name.1 || echo done > $name.1
    touch $MARKS/half-$host-$name; sleep 1; echo done > $name.2`,
  meetsALimit: `reuse; test -e $name.1 || echo done > $name.1
    touch $MARKS/half-$host-$name; once $name && { touch $MARKS/limit; exit 1; }; echo done > $name.2`,
  asks: `test -e $name.1 || echo done > $name.1
    case $text in *"Go on"*) echo done > $name.2 ;; *) echo Why > .agentq-blocked ;; esac`,
};
type Habit = keyof typeof HABITS;
const NEVER_LAND = ["leavesAWatcher", "stashesHalf", "hopeless", "isCancelled"];

const AGENT = `PATH=$PATH:/usr/bin
set -- \${text##*Name: }; name=$1
host=$(echo $AGENTQ_STATE | tr / -)
# Whatever has ended an earlier start on this host, its half of the job must be here.
if test -e $MARKS/half-$host-$name -a ! -e $name.1 -a $round = job; then
  grep -qs $name.1 .agentq-earlier.patch || echo $name >> $MARKS/lost
fi
rm $MARKS/limit 2>/dev/null && exit 1
work() {
  case $prompt in *interrupted*) rm -f $name.1 $name.2 ;; esac
  echo done >> $name.1; echo done >> $name.2
}
save() { git add -A; git commit -q --allow-empty -m "$name"; }
case $2 in
${Object.entries(HABITS).map(([habit, script]) => `${habit}) ${script} ;;`).join("\n")}
esac`;

interface Job {
  readonly id: string;
  readonly name: string;
  readonly habit: Habit;
  readonly token: string;
}

async function play(seed: number, story: string[]): Promise<void> {
  const random = seededRandom(seed);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)];
  const address = `sqlite:${join(tempDir(), "jobs.db")}`;
  const world = await night(AGENT, { env: { AGENTQ_BACKEND: address } });
  const env = { AGENTQ_BACKEND: address, MARKS: world.marks, AGENTQ_BACKOFF: "0.05" };
  const hosts = [world.ada, makeAgent(world.origin, { env })];
  const backend = await openBackend(address);
  const jobs: Job[] = [];
  /** The ids that a run has named as not landed, or that a person has cancelled. */
  const known = new Set<string>();
  const cancelled: Job[] = [];
  const habits = Object.keys(HABITS) as Habit[];
  const firstHabit = Math.floor(random() * habits.length);
  const hasLanded = ({ name }: Job): boolean => world.files().includes(`${name}.1`);
  const jobsOf = (messages: { token?: string }[]): Job[] =>
    jobs.filter(({ token }) => messages.some((one) => one.token === token));

  async function enqueue(id: string, habit: Habit): Promise<void> {
    const name = `job${jobs.length}`;
    const data = new TextEncoder().encode(`Do ${id}\nName: ${name} ${habit}`);
    await backend.enqueue("night", [{ id, data }]);
    const { token } = (await backend.messages("night")).findLast((one) => one.id === id);
    jobs.push({ id, name, habit, token });
    story.push(`enqueue ${id}: ${name} ${habit}`);
  }

  async function work(host: number, end?: { signal: "SIGKILL" | "SIGTERM"; ms: number }) {
    const waiting = jobsOf(await backend.messages("night"));
    const flags = ["--json", "--concurrency", "2", "--repairs", "1", "--grace", "0"];
    if (end && random() < 0.3) flags.push("--max-runs", "2");
    const worker = start(hosts[host], world.args(flags));
    if (end) await Promise.race([worker.done, sleep(end.ms)]).then(() => worker.kill(end.signal));
    const { status, stdout, stderr } = await worker.done;
    story.push(`host ${host}, ${JSON.stringify(end)}: exit ${status}\n${stderr}${stdout}`);
    if (!end) assert.ok(status === 0 || status === 1, "the run ends with a summary");
    for (const { id, outcome } of stdout ? JSON.parse(stdout).jobs ?? [] : []) {
      if (!/^(landed|unfinished)/.test(outcome)) known.add(id);
    }
    for (const [, id] of stderr.matchAll(/job (\S+) was removed from/g)) known.add(id);
    if (status === 0) assert.deepEqual(waiting.filter((job) => !hasLanded(job)), []);
  }

  async function judge(): Promise<void> {
    const files = world.files().filter((file) => file !== "agentq.json" && file !== "list");
    const landed = jobs.filter(hasLanded);
    assert.deepEqual(files.sort(), landed.flatMap(({ name }) => [`${name}.1`, `${name}.2`]).sort());
    for (const file of files) assert.equal(world.show(file), "done", file);
    assert.deepEqual(landed.filter(({ habit }) => NEVER_LAND.includes(habit)), []);
    assert.deepEqual(jobsOf(await backend.failed.list("night")).filter(hasLanded), []);
    assert.deepEqual(cancelled.filter(hasLanded), []);
    assert.deepEqual(logLines(join(world.marks, "lost")), []);
    for (const { dir: repo, state } of hosts) {
      for (const { id, outcome } of (await runStatus(backend, "night", { repo, state })).jobs) {
        if (outcome === "landed") assert.ok(landed.some((job) => job.id === id), id);
      }
    }
    const log = git(
      world.origin.dir,
      "log",
      "--no-merges",
      "--format=%x00%B",
      "--name-only",
      "main",
    );
    for (const commit of log.split("\0")) {
      for (const [, name] of commit.matchAll(/^(job\d+)\.\d$/gm)) {
        assert.ok(commit.includes(jobs.find((job) => job.name === name).token), commit);
      }
    }
  }

  const EVENTS = {
    async reuseAnId() {
      const waiting = await backend.messages("night");
      const free = jobs.filter(({ id }) => !waiting.some((one) => one.id === id));
      if (free.length > 0) await enqueue(pick(free).id, "plain");
    },
    async cancel() {
      const { id } = pick(jobsOf(await backend.messages("night"))) ?? pick(jobs);
      const waiting = jobsOf(await backend.messages("night")).filter((job) => job.id === id);
      // Each host withdraws what it knows to have begun.
      const answers = [];
      for (const host of hosts) {
        answers.push(await run(host, ["queue", "cancel", "night", id, "--running", "--json"]));
      }
      if (waiting.length > 0) known.add(id);
      const isLate = answers.some(({ stdout }) => stdout.includes("job-landed"));
      if (answers[0].status === 0 && !isLate) cancelled.push(...waiting);
      story.push(`cancel ${id}: exit ${answers.map(({ status }) => status)}`);
    },
    async retry() {
      const waiting = await backend.messages("night");
      const letters = (await backend.failed.list("night"))
        .filter(({ id }) => !waiting.some((one) => one.id === id));
      if (letters.length === 0) return;
      const { failedId } = pick(letters);
      await world.follow(`: > ${world.marks}/retried`);
      await backend.failed.retry("night", [failedId], {
        note: pick(["Go on", "Go on", undefined]),
      });
      story.push(`retry ${failedId}`);
    },
  };

  try {
    for (let round = 0; round < size(3, 6); round++) {
      for (let n = 0; n < 4; n++) {
        await enqueue(`id${jobs.length}`, habits[(firstHabit + round * 4 + n) % habits.length]);
      }
      const ending = () => ({
        signal: pick(["SIGKILL", "SIGKILL", "SIGTERM"]),
        ms: random() * 3000,
      });
      await Promise.all(pick([[0], [1], [0, 1]]).map((host) => work(host, ending())));
      await pick(Object.values(EVENTS))();
      if (round === 1) await EVENTS.cancel();
      await judge();
    }
    await Promise.all([work(0), work(1)]);
    await EVENTS.retry();
    await EVENTS.reuseAnId();
    await work(pick([0, 1]));
    await run(world.ada, ["land"]);
    await judge();
    assert.deepEqual(await backend.messages("night"), []);
    assert.deepEqual(jobs.filter((job) => !hasLanded(job) && !known.has(job.id)), []);
    const letters = await backend.failed.list("night");
    assert.deepEqual(letters.filter(({ reason }) => reason.startsWith("no attempt is left")), []);
    assert.ok(jobs.some(hasLanded));
  } finally {
    await backend.close();
  }
}

const FIRST_SEED = Number(process.env.AGENTQ_TEST_SEED) || 1;
for (let seed = FIRST_SEED; seed < FIRST_SEED + size(1, 30); seed++) {
  scenario(`the night of seed ${seed}`, async () => {
    const story: string[] = [];
    await play(seed, story).catch((error) => {
      console.error(story.join("\n"));
      throw error;
    });
  });
}
