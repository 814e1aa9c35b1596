/**
 * The CPU of an idle `agentq hook` against `--version`, and how soon a scripted agent that calls the hook every two
 * seconds hears of a refusal. The origin is HTTP on loopback, with the settings of `init`. It exits 1 above a ratio of
 * 1.3, or above five seconds.
 *
 *     ./compile.sh && bun bench/hook.ts
 */
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { serveDistantly } from "./lib/distant-origin.ts";
import { agentq, git, inTurns, median, openBench, ratioOf, take } from "./scale/measure.ts";

const bench = openBench(101);
const dir = join(bench.work, "clone");
const origin = join(bench.work, "origin.git");
const command = (...args: string[]) => take(bench, dir, agentq, args);

interface Call {
  readonly stdout: Uint8Array;
  readonly resourceUsage: { cpuTime: { total: number | bigint } };
}
const bun = (globalThis as unknown as {
  Bun: { spawnSync(command: readonly string[], options: object): Call };
}).Bun;

const eventWith = (bytes: number): Uint8Array =>
  new TextEncoder().encode(JSON.stringify({
    session_id: "bench",
    hook_event_name: "PostToolUse",
    cwd: dir,
    tool_response: 'a line of "output"\n'.repeat(bytes / 22),
  }));

function call(argument: string, stdin: Uint8Array): Call {
  return bun.spawnSync([agentq, argument], { stdin, env: { ...bench.env, PATH: "" } });
}

async function compareCpu(label: string, bytes: number): Promise<void> {
  const event = eventWith(bytes);
  const cpuOf = (argument: string) => (): number =>
    Number(call(argument, event).resourceUsage.cpuTime.total) / 1000;
  const [hook, version] = await inTurns(bench.rounds, [cpuOf("hook"), cpuOf("--version")]);
  const ratio = ratioOf(hook!, version!);
  const times = [hook!, version!].map((one) => `${median(one).toFixed(1)} ms`).join(" against ");
  console.log(`${label}, ${bytes / 1000} kB of input: ${times}, ratio ${ratio.toFixed(2)}`);
  if (ratio > 1.3) process.exitCode = 1;
}

/** From the moment that the origin has the refusal. */
async function secondsUntilTold(round: number): Promise<number> {
  fs.writeFileSync(join(dir, "broken"), `${round}\n`);
  await command("submit", "-m", `Break ${round}`, "--background");
  await sleep(round * 400);
  for (let calls = 0; calls < 30; calls++) {
    const answer = call("hook", eventWith(100));
    const [, task] = /agentq reopen (\d+)/.exec(new TextDecoder().decode(answer.stdout)) ?? [];
    if (task !== undefined) {
      const seconds = (Date.now() - fs.statSync(join(origin, "refs/weave/main/done")).mtimeMs) /
        1000;
      await command("abandon", task);
      return seconds;
    }
    await sleep(2000);
  }
  throw new Error("the agent was not told");
}

git(bench, bench.work, "init", "-q", "-b", "main", dir);
git(bench, dir, "commit", "-q", "--allow-empty", "-m", "Start");
git(bench, bench.work, "clone", "-q", "--bare", dir, origin);
git(bench, origin, "config", "http.receivepack", "true");
const server = await serveDistantly(origin, { readMs: 0, pushMs: 0 });
try {
  git(bench, dir, "remote", "add", "origin", server.url);
  await command(
    "init",
    "--verify-cmd",
    "sleep 2; test ! -e broken",
  );
  await command("submit", "-m", "Set up agentq");
  const delays: number[] = [];
  for (let round = 0; round < 5; round++) delays.push(await secondsUntilTold(round));
  console.log(`told after ${delays.map((one) => one.toFixed(1)).join(", ")} s`);
  if (Math.max(...delays) > 5) process.exitCode = 1;

  let tasks = 0;
  for (const count of [3, 30]) {
    for (; tasks < count; tasks++) {
      fs.writeFileSync(join(dir, `file-${tasks}`), `${tasks}\n`);
      await command("submit", "-m", `Add file ${tasks}`, "--no-wait");
    }
    for (const bytes of [2000, 100_000, 1_000_000]) {
      // A look at the origin is due every half minute, and this process could not serve it during a call.
      fs.utimesSync(join(dir, ".git/agentq-due"), new Date(), new Date(Date.now() + 3600_000));
      await compareCpu(`${count} waiting tasks`, bytes);
    }
  }
} finally {
  server.close();
  bench.close();
}
