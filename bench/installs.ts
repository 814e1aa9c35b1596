/**
 * What a run costs in a plain uv project and in a plain npm project, with this build and with another.
 *
 * Each binary writes its own settings with `init`, and is warmed. They then take turns to submit a change of one
 * module. The packages come from loopback, and uv comes from conda-forge unless TEST_UV names it.
 *
 * Run with: bun bench/installs.ts OTHER_BINARY [rounds]
 */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join, resolve } from "node:path";
import process from "node:process";
import { promisify } from "node:util";
import { install } from "../scripts/test/conda.ts";
import { filesOf, type Project, PROJECTS } from "../tests/e2e/setup/fresh-clone/projects.ts";
import { startRegistry } from "../tests/e2e/setup/fresh-clone/registry.ts";
import { gitEnv, tempDir, write } from "../tests/helpers/git.ts";
import { agentq, median, ratioOf } from "./lib/beside.ts";

const [other, roundsText = "11"] = process.argv.slice(2);
const rounds = Number(roundsText);
assert.ok(other && rounds > 0, "Usage: bun bench/installs.ts OTHER_BINARY [rounds]");
const registry = await startRegistry(tempDir(), process.env.TEST_UV ?? install("uv"));

/** Sets the project up on a machine of its own. The result lands change number `n`, and gives its seconds. */
async function prepare(project: Project, binary: string): Promise<(n: number) => Promise<number>> {
  const home = tempDir();
  const cwd = join(home, "clone");
  const env = gitEnv({ ...registry.env, HOME: home, AGENTQ: resolve(binary) });
  const shell = (script: string) => promisify(execFile)("sh", ["-ec", script], { cwd, env });
  const writeAll = (files: object) =>
    Object.entries(files).forEach(([path, text]) => write(cwd, path, text));
  writeAll(filesOf(project));
  await shell(`${project.lock}; git init -qb main; git add -A; git commit -qm Start
    git clone -q --bare . ../origin.git; git remote add origin ../origin.git; git fetch -q
    "$AGENTQ" init; "$AGENTQ" submit -m "Set up agentq"; "$AGENTQ" warm`);
  return async (n) => {
    writeAll(project.changes["edit a module and its test"]!(n));
    const began = performance.now();
    await shell(`"$AGENTQ" submit -m "Change ${n}"`);
    return (performance.now() - began) / 1000;
  };
}

for (const name of ["plain uv", "plain npm"] as const) {
  const sides = [
    { land: await prepare(PROJECTS[name], agentq), seconds: [] as number[] },
    { land: await prepare(PROJECTS[name], other), seconds: [] as number[] },
  ];
  for (let round = 1; round <= rounds; round++) {
    for (const { land, seconds } of round % 2 ? sides : sides.toReversed()) {
      seconds.push(await land(round));
    }
  }
  const [ours, theirs] = sides.map(({ seconds }) => seconds) as [number[], number[]];
  const differences = ours.map((seconds, round) => seconds - theirs[round]!);
  const [least, most] = [Math.min(...differences), Math.max(...differences)];
  console.log(
    `${name}: ${median(ours).toFixed(2)} s against ${median(theirs).toFixed(2)} s, ` +
      `ratio ${ratioOf(ours, theirs).toFixed(2)}, difference ${median(differences).toFixed(2)} s ` +
      `(${least.toFixed(2)} to ${most.toFixed(2)}, ${rounds} pairs)`,
  );
}
registry.close();
