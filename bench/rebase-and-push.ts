/**
 * Compares agentq with the two ways to use `git pull --rebase && git push`.
 *
 * Twelve agents start from one commit and finish V / 4 apart, where V is the length of the check. Every change passes
 * alone, and no two conflict. But the third renames a module that the sixth starts to use. Nobody repairs the branch.
 * Each agent has its own clone and state directory, and the origin is on disk.
 *
 * Usage: bun bench/rebase-and-push.ts [V in seconds, default 6]. Needs ./dist/agentq and git.
 */
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { agentq, median, plainEnv } from "./lib/beside.ts";

const V = Number(process.argv[2] ?? 6);
const AGENTS = 12;
const USES_EXIST = "for name in $(cat uses-*); do test -e $name || exit 1; done";
const CHANGES: Readonly<Record<number, string>> = {
  2: "git mv parser reader; echo reader > uses-main",
  5: "echo parser > uses-tool",
};

/** Each script ends when its change has landed or has failed the check. */
const WAYS: Readonly<Record<string, string>> = {
  "test, then rebase and push": "sh check; until git pull --rebase && git push; do :; done",
  "rebase and test until the push wins":
    "while git pull --rebase && sh check; do if git push; then break; fi; done",
  "agentq submit": '"$AGENTQ" submit || test $? = 1',
};

async function measure(name: string, script: string): Promise<void> {
  const root = mkdtempSync(join(tmpdir(), "agentq-bench-"));
  async function sh(directory: string, commands: string): Promise<string> {
    const env = {
      ...plainEnv(root),
      AGENTQ: agentq,
      AGENTQ_STATE: join(root, `${directory}.state`),
    };
    return (await promisify(execFile)("sh", ["-ec", commands], { cwd: join(root, directory), env }))
      .stdout;
  }
  await sh(
    ".",
    `\
    git init --bare -b main origin.git; git clone origin.git seed; cd seed
    echo 'echo >> ${root}/runs; sleep ${V}; ${USES_EXIST}' > check; echo code > parser; echo parser > uses-main
    "$AGENTQ" init --verify-cmd 'sh check'; git add -A; git commit -m Start; git push origin HEAD:main`,
  );
  const agents = [...Array(AGENTS).keys()];
  for (const i of agents) {
    const change = CHANGES[i] ?? `echo ${i} > file-${i}`;
    await sh(
      ".",
      `git clone origin.git a${i}; cd a${i}; ${change}; git add -A; git commit -m 'Task ${i}'`,
    );
  }
  const waits = await Promise.all(agents.map(async (i) => {
    await sleep(i * V * 250);
    const began = performance.now();
    await sh(`a${i}`, script);
    return (performance.now() - began) / 1000 / V;
  }));
  const verdicts = (await sh(
    "seed",
    `git fetch -q; for commit in $(git rev-list HEAD..origin/main); do
    git checkout -q $commit; if (${USES_EXIST}); then echo good; else echo broken; fi; done`,
  )).trim().split("\n");
  const broken = verdicts.filter((verdict) => verdict === "broken").length;
  const runs = readFileSync(join(root, "runs")).length;
  console.log(
    `${name}: ${broken} of ${verdicts.length} tips broken, ${runs} check runs, ` +
      `median wait ${median(waits).toFixed(1)} V, longest ${Math.max(...waits).toFixed(1)} V`,
  );
  rmSync(root, { recursive: true, force: true });
}

for (const [name, script] of Object.entries(WAYS)) await measure(name, script);
