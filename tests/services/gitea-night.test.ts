/** Hosts that share only a Gitea run a night with the commands of docs/guides/night-shift.md. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { binary } from "../e2e/harness/agent.ts";
import { git, tempDir, write } from "../helpers/git.ts";
import { LONG, size } from "../helpers/size.ts";
import { limitHooksToBranches } from "./gitea-repository.ts";
import { startGitea } from "./gitea.ts";

const ROOT = join(import.meta.dirname, "../..");
const HOSTS = size(2, 3);
const PROMPTS = size(2, 10);
const GUIDE = readFileSync(join(ROOT, "docs/guides/night-shift.md"), "utf8");
const [ENQUEUE, CONNECT] = GUIDE.split("## Order the jobs")[1].match(/(?<=```sh\n)[^`]*/g);
const RUN = "agentq run night --until-empty --lease 6 -- my-agent";

/** The job "api" fails its check, and only its prompt says how to repair it. "page" copies the repaired file. */
const AGENT = `#!/bin/sh -e
text=$(cat)
case $AGENTQ_KEY:$text in
  api:*"The job was:"*"Return JSON"*) rm broken; echo json > api.txt ;;
  api:*) echo xml > api.txt; touch broken; agentq submit -m "Add the API" --no-wait; kill -9 $WORKER ;;
  page:*) cat api.txt >> page.txt ;;
  *) echo done >> "\${text%%[[:space:]]*}.txt" ;;
esac`;

const gitea = await startGitea();
after(() => gitea.stop());

function createHost(name: string) {
  const home = tempDir();
  symlinkSync(binary(), join(home, "agentq"));
  writeFileSync(join(home, "my-agent"), AGENT, { mode: 0o755 });
  write(home, ".gitconfig", `[user]\nname = ${name}\nemail = ${name}@example.com\n`);
  const env = {
    HOME: home,
    TMPDIR: home,
    PATH: `${home}:/usr/bin:/bin`,
    AGENTQ_TOKEN: gitea.token,
    AGENTQ_POLL: "5",
    AGENTQ_TEST_PROC_STAT: "/dev/null",
  };
  const connect = CONNECT.replace("https://git.example.com", gitea.http);
  async function run(script: string, expected = 0): Promise<string> {
    const child = spawn("sh", ["-ec", `exec 2>&1\n${connect}${script}`], { cwd: home, env });
    let output = "";
    child.stdout.on("data", (chunk) => output += chunk);
    const [status] = await once(child, "close");
    assert.equal(status, expected, `${name}: ${script}\n${output}`);
    return output;
  }
  return { home, run };
}

test(`${HOSTS} hosts land ${PROMPTS} prompts, with a dependency, a repair and a killed worker`, async () => {
  await gitea.api("POST", "/user/repos", {
    name: "shop",
    private: true,
    auto_init: true,
    default_branch: "main",
  });
  const origin = join(gitea.repositories, "shop.git");
  limitHooksToBranches(origin);
  const hosts = Array.from({ length: HOSTS }, (_, n) => createHost(`host${n}`));
  const [first, ...others] = hosts;
  const extra = Array.from({ length: PROMPTS - 2 }, (_, n) => `note${n}`);
  await first.run(`agentq clone "$AGENTQ_REMOTE" seed; cd seed; unset AGENTQ_REMOTE
    printf 'test:\\n\\ttest ! -e broken\\n' > Makefile; agentq init; agentq commit -m Start`);
  git(origin, "fetch", join(first.home, "seed"), "main:main");
  await first.run(ENQUEUE + extra.map((text) => `agentq queue enqueue night ${text}\n`).join(""));

  // This worker dies between its submit and its ack, and its files are lost. So the retry and the repair lack them.
  await first.run(`AGENTQ_STATE=$PWD/lost sh -c 'WORKER=$$ exec ${RUN}' || exit $?`, 137);
  const outputs = await Promise.all(size(others, hosts).map(({ run }) => run(RUN)));

  for (const output of outputs) {
    assert.match(output, /\nnight on main, .*: (\d+) of \1 jobs landed\n/);
  }
  for (const event of [/API: recovered/, /API: repair: /, /page: after "Add the API"/]) {
    assert.match(outputs.join(), event);
  }
  assert.equal(git(origin, "show", "main:page.txt"), "json");
  for (const name of extra) assert.equal(git(origin, "show", `main:${name}.txt`), "done");
  assert.equal(Number(git(origin, "rev-list", "--count", "--first-parent", "main")), PROMPTS + 2);

  if (!LONG) return;
  await first.run(
    /Next, run: (.*)/.exec(await first.run('agentq purge --remote "$AGENTQ_REMOTE"'))[1],
  );
  assert.equal(git(origin, "rev-list", "--count", "refs/weave/HEAD/jobs"), "1");
});
