/**
 * What a new shallow clone with an empty state directory pays for its first `run --from` on an old queue. It lands ten
 * items with the settings of `init`, over HTTP on loopback.
 *
 *     ./compile.sh && bun bench/first-list.ts [--results N] [--keep DIRECTORY]
 *
 * `--keep` saves the aged origin there, or reuses it. Bytes are those that agentq receives. Memory is the peak of its
 * largest process, and processor time is without the server.
 */
import assert from "node:assert/strict";
import fs from "node:fs";
import { basename, join } from "node:path";
import { parseArgs } from "node:util";
import { type GitServer, serveGit } from "../tests/git/transport-http/server.ts";
import { addCheckpoint, ageQueue } from "./fixtures/aged-queue.ts";
import { agentq, clone, git, mirror, openBench, take } from "./scale/measure.ts";

const { values } = parseArgs({
  options: { results: { type: "string", default: "50000" }, keep: { type: "string" } },
});
const bench = openBench(1);
const ITEMS = 10;
/** A lander writes one far more often, but readers see only the last. */
const RESULTS_PER_CHECKPOINT = 2048;

async function makeAged(aged: string): Promise<void> {
  git(bench, bench.work, "init", "-q", "--bare", "-b", "main", aged);
  const dir = clone(bench, aged, "owner");
  await take(bench, dir, agentq, ["init", "--verify-cmd", "true"]);
  git(bench, dir, "add", "-A");
  git(bench, dir, "commit", "-qm", "Start");
  git(bench, dir, "push", "-q", "origin", "HEAD:main");
  fs.writeFileSync(join(dir, "oldest"), "done\n");
  await take(bench, dir, agentq, ["submit", "-m", "oldest", "--key", "oldest"]);
  const [results, lastMonth] = [Number(values.results), Date.now() - 30 * 86_400_000];
  for (let count = 0; count < results;) {
    count = Math.min(count + RESULTS_PER_CHECKPOINT, results);
    await ageQueue(aged, count, false, lastMonth);
    await addCheckpoint(aged);
  }
  git(bench, aged, "repack", "-adq");
}

const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;

async function measure(server: GitServer, dir: string, command: string[]): Promise<void> {
  server.log.length = 0;
  const { rss, cpu } = await take(bench, dir, command[0]!, command.slice(1));
  const received = server.log.reduce((sum, { answered }) => sum + answered, 0);
  console.log(
    `${basename(command[0]!)} ${command[1]}: ${
      megabytes(received)
    } in ${server.log.length} requests,`,
    `${megabytes(rss)} of memory, ${(cpu / 1000).toFixed(1)} s of CPU`,
  );
}

try {
  const aged = values.keep ?? join(bench.work, "aged.git");
  if (!fs.existsSync(aged)) await makeAged(aged);
  const origin = mirror(bench, aged, "origin.git");
  git(bench, origin, "config", "uploadpack.allowFilter", "true");
  git(bench, origin, "config", "http.receivepack", "true");
  const dir = clone(bench, `file://${origin}`, "container", "--depth=1");
  const list = join(bench.work, "TODO.md");
  fs.writeFileSync(list, Array.from({ length: ITEMS }, (_, n) => `- [ ] Add part ${n}\n`).join(""));

  const server = await serveGit(bench.work);
  const url = `${server.url}/origin.git`;
  try {
    git(bench, dir, "remote", "set-url", "origin", url);
    await measure(server, bench.work, ["git", "clone", "-q", url, "whole"]);
    const before = git(bench, origin, "rev-parse", "main");
    const agent = ["sh", "-c", 'echo done >"$(mktemp part.XXXXXX)"'];
    const run = [agentq, "run", "night", "--from", list, "--", ...agent];
    await measure(server, dir, run);
    assert.equal(git(bench, origin, "rev-list", "--count", `${before}..main`), String(ITEMS));
  } finally {
    await server.close();
  }
} finally {
  bench.close();
}
