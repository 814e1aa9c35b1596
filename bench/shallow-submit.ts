/**
 * The cost of the first submit from a clone of depth 1, beside that from a full clone. Each lands one new file with the
 * settings of `init` and the check `true`, over HTTP on loopback, with an empty state directory.
 *
 *     ./compile.sh && bun bench/shallow-submit.ts REPO [--rounds N] [--full-history] [--binary PATH]
 *
 * Processor time is that of agentq and its run, without the server. Bytes count both directions, without cloning.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { parseArgs } from "node:util";
import { serveCounted } from "../tests/e2e/harness/counted.ts";
import type { TestOrigin } from "../tests/e2e/harness/origin.ts";
import { agentq, clone, git, mirror, openBench, take } from "./scale/measure.ts";

const { values, positionals: [source] } = parseArgs({
  options: {
    "rounds": { type: "string", default: "3" },
    "full-history": { type: "boolean" },
    "binary": { type: "string", default: agentq },
  },
  allowPositionals: true,
});
if (source === undefined) {
  console.error(
    "usage: bun bench/shallow-submit.ts REPO [--rounds N] [--full-history] [--binary PATH]",
  );
  process.exit(64);
}

const binary = resolve(values.binary);
const bench = openBench(Number(values.rounds));
const origin = mirror(bench, resolve(source), "origin.git");
git(bench, origin, "config", "uploadpack.allowFilter", "true");
git(bench, origin, "config", "http.receivepack", "true");
const server = await serveCounted({ dir: origin } as TestOrigin, "http");

function commitFile(dir: string, path: string, text: string): void {
  writeFileSync(join(dir, path), text);
  git(bench, dir, "add", path);
  git(bench, dir, "commit", "-qm", `Add ${path}`);
}

async function setUp(): Promise<void> {
  const dir = clone(bench, origin, "owner");
  await take(bench, dir, binary, ["init", "--verify-cmd", "true"]);
  const written = JSON.parse(readFileSync(join(dir, "agentq.json"), "utf8"));
  // The project's own setup would reach the network.
  const settings = { ...written, setup: undefined, fullHistory: values["full-history"] };
  commitFile(dir, "agentq.json", JSON.stringify(settings));
  git(bench, dir, "push", "-q");
}

async function measure(name: string, from: string, ...flags: string[]): Promise<void> {
  const dir = clone(bench, from, name, ...flags);
  git(bench, dir, "remote", "set-url", "origin", server.url);
  commitFile(dir, name, `${name}\n`);
  let cpu = 0;
  const { sent, received } = await server.during(async () => {
    ({ cpu } = await take(bench, dir, binary, ["submit", "--state", `${dir}-state`]));
  });
  console.log(
    `${name}: ${(cpu / 1000).toFixed(2)} s of CPU, ${((sent + received) / 1e6).toFixed(2)} MB`,
  );
}

try {
  await setUp();
  for (let round = 1; round <= bench.rounds; round++) {
    await measure(`full-${round}`, origin);
    await measure(`shallow-${round}`, `file://${origin}`, "--depth=1");
  }
} finally {
  await server.stop();
  bench.close();
}
