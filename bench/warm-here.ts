/**
 * What `warm --here` costs in a new worktree after `warm`, against the project's own install with a warm cache.
 *
 * REPO needs a committed lock file. With COPIES, one repository holds that many copies of it, each with its own install.
 * The two sides take turns. CPU time includes their child processes.
 *
 * Run with: bun bench/warm-here.ts REPO "npm ci" [rounds] [copies]
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import process from "node:process";
import { agentq, median, ratioOf } from "./lib/beside.ts";

const [repo, command, roundsText = "5", copiesText = "1"] = process.argv.slice(2);
const [rounds, copies] = [Number(roundsText), Number(copiesText)];
assert.ok(
  repo && command && rounds > 0 && copies > 0,
  "Usage: bun bench/warm-here.ts REPO COMMAND [rounds] [copies]",
);
const root = fs.mkdtempSync(join(tmpdir(), "warm-here-"));
const env = {
  ...process.env,
  ...{ AGENTQ: resolve(agentq), AGENTQ_STATE: join(root, "state"), REPO: resolve(repo) },
  ...{ CI: "true", LC_ALL: "C", npm_config_audit: "false", npm_config_prefer_offline: "true" },
};
const bash = (script: string): string =>
  execFileSync("bash", ["-ec", script], { cwd: root, env, encoding: "utf8" });

const folders = copies === 1 ? ["."] : Array.from({ length: copies }, (_, i) => `copy-${i}`);
const install = folders.map((folder) => copies === 1 ? command : `cd ${folder} && ${command}`);
const settings = { requires: "0.17", install, verify: "true" };
const sideOf = (script: string) => ({ script, wall: [] as number[], cpu: [] as number[] });
const ours = sideOf('"$AGENTQ" warm --here');
const theirs = sideOf(install.map((one) => `(${one})`).join(" && "));

/** Returns the wall time and the CPU time in a new worktree. */
function measure(script: string): [number, number] {
  const [wall, user, system] = bash(`git -C clone worktree add -q --detach ../tree; cd tree
    TIMEFORMAT="%R %U %S"; { time { ${script}; } >../log 2>&1; } 2>&1 || { cat ../log >&2; exit 1; }
    cd ..; rm -rf tree; git -C clone worktree prune`).split(" ").map(Number);
  return [wall!, user! + system!];
}

try {
  for (const folder of folders) {
    bash(`mkdir -p clone/${folder}; git -C "$REPO" archive HEAD | tar -xC clone/${folder}`);
  }
  fs.writeFileSync(join(root, "clone/agentq.json"), JSON.stringify(settings));
  bash(`cd clone; git init -qb main; git add -Af
    git -c user.name=bench -c user.email=bench@example.com commit -qm Start
    git clone -q --bare . ../origin.git; git remote add origin ../origin.git; git fetch -q
    "$AGENTQ" warm --jobs 1 >../log 2>&1 || { cat ../log >&2; exit 1; }`);
  const files = bash('find state -type f | grep -cE "/(node_modules|\\.venv)/"').trim();
  for (let round = 1; round <= rounds; round++) {
    for (const side of round % 2 ? [ours, theirs] : [theirs, ours]) {
      const [wall, cpu] = measure(side.script);
      side.wall.push(wall);
      side.cpu.push(cpu);
    }
  }
  const compared = (kind: "wall" | "cpu"): string =>
    `${kind} ${median(ours[kind]).toFixed(2)} s against ${median(theirs[kind]).toFixed(2)} s, ` +
    `ratio ${ratioOf(ours[kind], theirs[kind]).toFixed(2)}`;
  console.log(
    `${command}, ${files} files, ${rounds} pairs: ${compared("wall")}; ${compared("cpu")}`,
  );
} finally {
  fs.rmSync(root, { recursive: true, force: true });
}
