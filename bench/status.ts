/**
 * The cost of `status` on a queue with 3,000 results, over HTTP on loopback, beside that of another build.
 *
 *     ./compile.sh && bun bench/status.ts OTHER_BINARY
 */
import { join, resolve } from "node:path";
import process from "node:process";
import { longQueue } from "./fixtures/long-queue.ts";
import { serveDistantly } from "./lib/distant-origin.ts";
import { agentq, clone, git, mirror, openBench, take } from "./scale/measure.ts";

const other = process.argv[2];
if (other === undefined) {
  console.error("usage: bun bench/status.ts OTHER_BINARY");
  process.exit(64);
}

const bench = openBench(21);
const origin = mirror(bench, longQueue(3003, 3).dir, "origin.git");
git(bench, origin, "config", "uploadpack.allowFilter", "true");
const server = await serveDistantly(origin, { readMs: 0, pushMs: 0 });

try {
  const builds = [resolve(other), agentq].map((binary, index) => {
    const dir = clone(bench, `file://${origin}`, `clone-${index}`);
    git(bench, dir, "remote", "set-url", "origin", server.url);
    return { binary, dir, calls: [] as { ms: number; requests: number }[] };
  });
  for (let round = 0; round <= bench.rounds; round++) {
    for (const { binary, dir, calls } of builds) {
      const [began, before] = [performance.now(), server.counts.reads];
      await take(bench, dir, binary, ["status", "--state", join(dir, ".git", "state")]);
      calls.push({ ms: performance.now() - began, requests: server.counts.reads - before });
    }
  }
  for (const { binary, calls: [first, ...repeats] } of builds) {
    const median = repeats.sort((a, b) => a.ms - b.ms)[repeats.length >> 1];
    for (const [name, { ms, requests }] of Object.entries({ first: first!, repeated: median! })) {
      console.log(`${binary}, ${name}: ${requests} requests, ${ms.toFixed(0)} ms`);
    }
  }
} finally {
  server.close();
  bench.close();
}
