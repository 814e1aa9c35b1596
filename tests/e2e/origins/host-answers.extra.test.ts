/** Each known answer of a host against each command that waits. A temporary one only delays the work. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Answer, FINAL, requestOf, TEMPORARY } from "../../git/transport-http/answers.ts";
import { type GitServer, serveGit } from "../../git/transport-http/server.ts";
import { git } from "../../helpers/git.ts";
import { inTurn } from "../../helpers/size.ts";
import { type Agent, agentCommit, makeAgent, runJson, start } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";

interface Scene {
  readonly agent: Agent;
  readonly server: GitServer;
  /** The directory of the origin. */
  readonly disk: string;
}

interface Command {
  readonly words: readonly string[];
  /** `wait` and `land` run the same loop, so they take turns with the rows, except in a long run. */
  readonly turn?: 0 | 1;
  /** Creates the work, which makes the file `name`. */
  prepare(scene: Scene, name: string): unknown;
  isDone(scene: Scene, name: string): boolean;
}

const commitFile = ({ agent }: Scene, name: string) => agentCommit(agent, { [name]: "text\n" });
const hasLanded = ({ disk }: Scene, name: string) => git(disk, "ls-tree", "main", name) !== "";

function queueTicket(scene: Scene, name: string): Promise<unknown> {
  commitFile(scene, name);
  return runJson(scene.agent, ["submit", "--no-wait"]);
}

const WORK = ["queue", "work", "jobs", "--backend", "origin:", "--until-empty", "--json"];

const COMMANDS: readonly Command[] = [
  { words: ["submit", "--json"], prepare: commitFile, isDone: hasLanded },
  { words: ["wait", "--json"], turn: 0, prepare: queueTicket, isDone: hasLanded },
  { words: ["land", "--watch", "--max", "1"], turn: 1, prepare: queueTicket, isDone: hasLanded },
  {
    words: [...WORK, "--", "sh", "-c", 'touch "$(cat)"'],
    async prepare({ agent, disk }, name) {
      const backend = ["--backend", `origin:${disk}`];
      if (name === "0") await runJson(agent, ["queue", "create", "jobs", ...backend]);
      await runJson(agent, ["queue", "enqueue", "jobs", name, ...backend]);
    },
    isDone: ({ agent }, name) => existsSync(join(agent.dir, name)),
  },
];

/** The commands spend most of their time in pauses, so they play side by side. */
async function withEachCommand(play: (command: Command, scene: Scene) => Promise<void>) {
  const results = await Promise.allSettled(COMMANDS.map(async (command) => {
    const origin = makeOrigin({ init: false });
    const server = await serveGit(dirname(origin.dir), { cachesListings: true });
    const env = { AGENTQ_LEASE_TTL: "30" };
    const agent = makeAgent({ ...origin, url: `${server.url}/origin.git` }, { env });
    await play(command, { agent, server, disk: origin.dir }).finally(server.close);
  }));
  const failures = results.flatMap((one) => one.status === "rejected" ? [one.reason] : []);
  assert.equal(failures.length, 0, failures.join("\n\n"));
}

const rowsFor = <T>({ turn }: Command, rows: readonly T[]): T[] =>
  rows.filter((_, row) => turn === undefined || inTurn(row, [0, 1]).includes(turn));

/** One run meets one answer to each kind of request. */
function rounds(answers: readonly Answer[]): Answer[][] {
  const all: Answer[][] = [];
  for (const answer of answers) {
    const free = all.find((round) => round.every(({ to }) => to !== answer.to));
    if (free) free.push(answer);
    else all.push([answer]);
  }
  return all;
}

scenario(
  "a temporary answer only delays the work",
  () =>
    withEachCommand(async (command, scene) => {
      const { words, prepare, isDone } = command;
      for (const [index, round] of rowsFor(command, rounds(TEMPORARY)).entries()) {
        await prepare(scene, String(index));
        const unsent = new Map(round.map((answer) => [answer.to, answer]));
        scene.server.intercept = (exchange, response) => {
          const answer = unsent.get(requestOf(exchange)!);
          answer?.send(exchange, response);
          return answer !== undefined && unsent.delete(answer.to);
        };
        const { status, stdout, stderr } = await start(scene.agent, words).done;
        const story = `${words[0]} after ${round.map(({ words }) => words)}\n${stdout}${stderr}`;
        assert.deepEqual([status, unsent.size], [0, 0], story);
        assert.ok(isDone(scene, String(index)), story);
      }
    }),
);

scenario(
  "a final answer is quoted, and the work waits for the next run",
  () =>
    withEachCommand(async (command, scene) => {
      const { words, prepare, isDone } = command;
      await prepare(scene, "0");
      for (const answer of rowsFor(command, FINAL)) {
        scene.server.intercept = (exchange, response) => {
          if (requestOf(exchange) !== answer.to) return false;
          answer.send(exchange, response);
          return true;
        };
        const running = start(scene.agent, words);
        const story = `${words[0]} after ${answer.words}`;
        if (words.includes("--watch")) {
          // A watcher outlasts some refusals, because nobody is there to start it again.
          await until(story, () => running.stderr().includes(answer.words.replace(/\.$/, "")));
          running.kill("SIGTERM");
          await running.done;
        } else {
          const { status, stdout, stderr } = await running.done;
          assert.equal(status, 2, `${story}\n${stdout}${stderr}`);
          const { error } = JSON.parse(stdout.trim().split(/\n(?=\{)/).at(-1)!);
          assert.ok(error.message.includes(answer.words), `${story}: ${error.message}`);
          assert.ok(!error.retryable && !/temporary|trying again/.test(error.hint + stderr), story);
        }
        assert.ok(!isDone(scene, "0"), story);
      }
      scene.server.intercept = null;
      const { status, stdout, stderr } = await start(scene.agent, words).done;
      assert.equal(status, 0, stdout + stderr);
      assert.ok(isDone(scene, "0"));
    }),
);
