/** The script that opens "Scripting agentq" finishes every job, in containers that die and lose their disks. */
import assert from "node:assert/strict";
import { basename, dirname } from "node:path";
import process from "node:process";
import { seededRandom } from "../../crash/simulated-files.ts";
import { serveGit } from "../../git/transport-http/server.ts";
import { git } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { makeAgent, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";
import { makeImage, SCRIPT, startContainer } from "./job-containers.ts";

const SEED = Number(process.env.AGENTQ_TEST_SEED) || 0;
const JOBS = size(12, 30);
const CONTAINERS = 4;
/** A container can die after any of these numbers of requests. */
const REQUESTS = Array.from({ length: 60 }, (_, index) => index + 1);

async function withProject(hasSettings: boolean, body) {
  const origin = makeOrigin({ files: { "start.txt": "" } });
  const server = await serveGit(dirname(origin.dir), { cachesListings: true });
  const url = `${server.url}/${basename(origin.dir)}`;
  const image = makeImage(url);
  const started = [];
  function newContainer() {
    started.push(startContainer(image, `c${started.length}`));
    return started.at(-1);
  }
  try {
    const owner = makeAgent({ ...origin, url }, { env: { PATH: image.path } });
    if (hasSettings) {
      await runJson(owner, ["init", "--verify-cmd", "npm test"]);
      await runJson(owner, ["submit", "-m", "Set up agentq"]);
    }
    await body({ owner, origin: origin.dir, server, image, newContainer });
  } finally {
    for (const container of started) await container.destroy();
    await server.close();
  }
}

/** Neighbours share a file, so they conflict. A `stubborn` job's repairs change nothing. */
function planJobs(random) {
  const pick = (items) => items[Math.floor(random() * items.length)];
  const death = () => pick(["work", "check", "repair", ...Array(3).fill(pick(REQUESTS))]);
  // Every seed has a conflict, a death in a repair, and both kinds of bad job.
  const fixed = {
    0: { kind: "sound", deaths: [] },
    1: { kind: "sound", deaths: [] },
    4: { kind: "careless", deaths: ["repair", pick(REQUESTS.slice(0, 20))] },
    7: { kind: "hopeless" },
    10: { kind: "stubborn" },
  };
  return Array.from({ length: JOBS }, (_, index) => {
    const {
      kind = pick(["sound", "sound", "sound", "careless"]),
      // After a third take-over, a task needs a person.
      deaths = pick([[], [death()], [death(), death()]]),
    } = fixed[index] ?? {};
    return {
      key: `job-${index}`,
      prompt: `${index >> 1}.txt ${kind}`,
      isGood: kind === "sound" || kind === "careless",
      deaths,
    };
  });
}

/**
 * Runs a job, and destroys the container if it gets to `death`: a point in the agent or the check, or a number of
 * requests. The origin still carries out the last request.
 * @returns null if the container was destroyed
 */
async function runUntil(death, container, { key, prompt }, requestsOf) {
  const before = requestsOf(container);
  container.holdAt(String(death));
  const isDue = () => container.isHeld() || requestsOf(container) - before >= death;
  let result;
  const running = container.run(key, prompt).then((ended) => result = ended);
  await until(`${key} in ${container.name}`, () => result !== undefined || isDue(), 500);
  if (result) return result;
  await container.destroy();
  await running;
  return null;
}

scenario(
  `${JOBS} jobs in containers that are killed, with seed ${SEED}`,
  () =>
    withProject(SEED % 2 === 1, async ({ owner, origin, server, newContainer }) => {
      const jobs = planJobs(seededRandom(SEED));
      const requestsOf = ({ name }) =>
        server.log.filter(({ headers }) => headers["x-container"] === name).length;
      const [waiting, results, deaths] = [[...jobs], new Map(), []];
      await Promise.all(Array.from({ length: CONTAINERS }, async () => {
        let container = newContainer();
        for (let job; (job = waiting.shift());) {
          for (const death of [...job.deaths, Infinity]) {
            const result = await runUntil(death, container, job, requestsOf);
            if (result) {
              results.set(job, result);
              break;
            }
            deaths.push(death);
            container = newContainer();
          }
        }
      }));

      const tasks = [];
      for (const job of jobs) {
        const { status, stdout, stderr } = results.get(job);
        const task = await runJson(owner, ["status", "--key", job.key]);
        const story = `${JSON.stringify({ job, task })}\n${stdout}\n${stderr}`;
        const landings = task.tickets.filter(({ state }) => state === "landed").length;
        assert.deepEqual([status, landings], job.isGood ? [0, 1] : [1, 0], story);
        if (!job.isGood) {
          assert.ok(stdout.endsWith(`${job.key}: ${task.state}\n${task.feedback}\n`), story);
          assert.match(
            task.feedback,
            task.state === "conflict" ? /\d\.txt \(/ : RegExp(`${job.key} is broken`),
            story,
          );
        }
        tasks.push(task);
      }
      assert.deepEqual(
        git(origin, "grep", "-h", "", "main", "--", "*.txt").split("\n").sort(),
        jobs.filter(({ isGood }) => isGood).map(({ key }) => key).sort(),
      );
      const { problems } = await runJson(owner, ["status"]);
      assert.deepEqual(
        problems.map(({ key }) => key).sort(),
        jobs.filter(({ isGood }) => !isGood).map(({ key }) => key).sort(),
      );

      // A claim lasts longer than a job may take here, so each death in a repair has led to a take-over.
      assert.ok(deaths.includes("repair") && deaths.some(Number.isInteger), String(deaths));
      const states = tasks.flatMap(({ tickets }) => tickets.map(({ state }) => state));
      assert.ok(states.includes("conflict") && states.includes("failed"), String(states));
    }),
);

scenario(
  "the script starts no agent for a job that has landed, or that a person has ended",
  () =>
    withProject(false, async ({ owner, image, newContainer }) => {
      assert.ok(SCRIPT.split("\n").length <= 25);
      async function expectRun(
        key: string,
        kind: string,
        status: number,
        text: RegExp,
        agents: number,
      ) {
        const result = await newContainer().run(key, `${key}.txt ${kind}`);
        assert.deepEqual([result.status, image.agentRuns(key)], [status, agents], result.stderr);
        assert.match(result.stdout, text);
      }
      await expectRun("good", "sound", 0, /landed/, 1);
      await expectRun("good", "sound", 0, /landed/, 1);
      await runJson(owner, ["revert", "--key", "good"]);
      await expectRun("good", "sound", 1, /^good: reverted$/m, 1);

      await expectRun("bad", "hopeless", 1, /^bad: failed\n[^]*bad is broken/m, 3);
      const container = newContainer();
      const job = { key: "bad", prompt: "bad.txt hopeless" };
      assert.equal(await runUntil("repair", container, job, () => 0), null);
      await runJson(owner, ["cancel", "--key", "bad"]);
      await expectRun("bad", "hopeless", 1, /^bad: cancelled$/m, 4);
    }),
);
