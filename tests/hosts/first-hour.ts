/** A newcomer types the README's commands and obeys each hint, until the first task is on the branch. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { stepsOf } from "../e2e/docs/transcript.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { git, write } from "../helpers/git.ts";
import { agentOf, type HostedRepository, seed, startCi } from "./hosted-repository.ts";

const README = readFileSync(join(import.meta.dirname, "../../README.md"), "utf8");
const BLOCK = stepsOf(README).map(({ command }) => command);
const FIRST_SUBMIT = `echo "Fixed" > fix.txt; ${
  /`(agentq submit .*--verify-cmd .*?)`/.exec(README)[1]
}`;
const MAKEFILE = ".PHONY: test\ntest:\n\t@grep -q hello README && echo 1 test passed\n";

// What is typed before the README's block, which begins with `init`.
const nothing = null;
const submit = (user) => user.follow(FIRST_SUBMIT);
const submitWithoutReading = (user) => user.type(FIRST_SUBMIT);
/** `init` writes such settings while it cannot read the branch's rules. */
const submitLocalSettings = (user) =>
  user.follow(`echo '{"verify": ["make test"]}' > agentq.json; ${FIRST_SUBMIT}`);

const BRANCHES = {
  "an open branch": { protection: null, takesPushes: true, beginnings: [nothing] },
  "a rule against force-pushes": {
    protection: { checks: [], exempt: true, isClassic: true },
    takesPushes: true,
    beginnings: [nothing, submit],
  },
  "required pull requests": {
    protection: { checks: [] },
    takesPushes: false,
    beginnings: [nothing, submit, submitLocalSettings],
  },
  "a required check": {
    protection: { onlyChecks: true },
    takesPushes: false,
    beginnings: [nothing, submit, submitWithoutReading],
  },
  // That is how a new project on GitLab is set.
  "a required check and no fast-forward merges": {
    protection: { onlyChecks: true },
    takesPushes: false,
    forbidsFastForward: true,
    beginnings: [nothing],
  },
};

/** Someone with a fresh clone. The host has no CI until agentq says that it requires some. */
function newcomer(repository: HostedRepository) {
  const { dir, env } = agentOf(repository);
  const PATH = `${env.PATH}:${process.env.PATH}`;
  const options = { cwd: dir, env: { ...env, PATH, AGENTQ_POLL: undefined } };
  let transcript = "";
  let ci;

  async function type(line: string) {
    const { failed, output } = await new Promise((resolve) =>
      execFile(
        "sh",
        ["-ec", `exec 2>&1; ${line}`],
        options,
        (error, output) => resolve({ failed: error !== null, output }),
      )
    );
    transcript += `$ ${line}\n${output}`;
    if (/^Required on \w+: \S+$/m.test(output)) ci ??= startCi(repository);
    return { failed, output };
  }

  /** Types a line. If it fails, the commands that it suggests must succeed, in their order. */
  async function follow(line: string): Promise<void> {
    const { failed, output } = await type(line);
    if (!failed) return;
    const commands = [...output.matchAll(/\brun(?: in the clone .*)?: (agentq .*)$/gm)];
    assert.notEqual(commands.length, 0, transcript);
    if (/owner change that setting on the host/.test(output)) await repository.allowFastForward();
    const [, entry] = /Add (\{.*\}) to "verify" there/.exec(output) ?? [];
    for (const command of commands.flatMap(([, chain]) => chain.split(" && "))) {
      if (entry && command.startsWith("agentq submit")) {
        const settings = JSON.parse(readFileSync(join(dir, "agentq.json"), "utf8"));
        settings.verify.push(JSON.parse(entry));
        write(dir, "agentq.json", JSON.stringify(settings));
      }
      assert.ok(!(await type(command)).failed, transcript);
    }
  }

  return { dir, type, follow, transcript: () => transcript, leave: () => ci?.stop() };
}

async function play(repository: HostedRepository, branch, begin) {
  const { protection, takesPushes, forbidsFastForward } = branch;
  seed(repository, null, { Makefile: MAKEFILE });
  if (protection) await repository.protect(protection);
  if (forbidsFastForward) await repository.forbidFastForward();
  const user = newcomer(repository);
  try {
    await begin?.(user);
    for (const line of BLOCK) await user.follow(line);
    const transcript = user.transcript();
    const onMain = (path: string): string => git(repository.dir, "show", `main:${path}`);
    assert.equal(onMain("hello.txt"), "Hello", transcript);
    if (begin) assert.equal(onMain("fix.txt"), "Fixed", transcript);
    // Where the host requires a job, that takes the place of the local check.
    assert.equal(onMain("agentq.json").includes("make test"), !protection?.onlyChecks, transcript);
    assert.equal(onMain("agentq.json").includes('"host"'), !takesPushes, transcript);
    assert.equal(/^hint: /m.test(transcript), begin !== null && !takesPushes, transcript);
    const { unacked, open = [] } = JSON.parse((await user.type("agentq status --json")).output);
    assert.deepEqual({ unacked, open }, { unacked: 0, open: [] }, transcript);
    assert.equal(git(user.dir, "status", "--porcelain"), "");
    const states = (await repository.pulls()).map(({ state }) => state);
    assert.deepEqual([...new Set(states)], takesPushes ? [] : ["merged"]);
  } finally {
    await user.leave();
    await repository.server.close();
  }
}

export function firstHour(host: string, create: () => Promise<HostedRepository>): void {
  for (const [rule, branch] of Object.entries(BRANCHES)) {
    scenario(`${host}: the README leads to a first landing, with ${rule}`, async () => {
      // Side by side, because a landing without CI first waits for some to appear.
      const plays = branch.beginnings.map(async (begin) => play(await create(), branch, begin));
      await Promise.allSettled(plays);
      await Promise.all(plays);
    });
  }
}
