/** Runs the scripts of examples/night without git. A container is a pid namespace with a home of its own. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { git, tempDir } from "../../helpers/git.ts";
import { needs } from "../../helpers/groups.ts";
import { scenario, until } from "../harness/scenario.ts";
import { processesOf } from "../harness/waiters.ts";
import { withWorld } from "../submit/world.ts";

const NIGHT = join(import.meta.dirname, "../../../examples/night/night.sh");
const JOBS = Array.from({ length: 20 }, (_, index) => index + 1);
const HOPELESS = 13;

/** Jobs 1 to 3 conflict, and 7 and 13 do not compile. A job that landed twice would have two lines in its log. */
const AGENT = `#!/bin/sh
read -r first rest
if [ "$first" = Job ]; then
  echo done >> log$rest
  case $rest in 1|2|3) echo $rest >> list ;; 7|${HOPELESS}) echo broken > job$rest.c ;; esac
else
  test ! -e job${HOPELESS}.c || exit
  for file in job*.c; do test ! -e $file || echo 'extern int fixed;' > $file; done
  test ! -e list || sed -i '/^[<=>]/d' list
fi`;

/** Of the first attempts, a quarter are killed at a random time, and a quarter after their submit. So is the first repair. */
const CONTAINER = `#!/bin/sh
name=\${AGENTQ_MESSAGE_ID:-repair}
dice=$(echo $name ${process.env.AGENTQ_TEST_SEED ?? 1} | cksum | cut -d' ' -f1)
fate=0; [ $name = repair ] || fate=$((\${name#job-} % 4))
mkdir ~/ran-$name 2>/dev/null || fate=3
limit=600; [ $fate != 0 ] || limit=0.$((dice % 89 + 11))
home=$(mktemp -d ~/container.XXXXXX); cp ~/.gitconfig $home
HOME=$home TMPDIR=$home timeout -s KILL $limit unshare -Urpf --mount-proc --kill-child "$@" || exit
[ $fate != 1 ] || exit 137`;

scenario("a night lands every job that can pass exactly once", () => {
  needs("namespaces");
  return withWorld(async ({ ada, server, origin, titles }) => {
    const bin = tempDir();
    for (const name of fs.readdirSync("/usr/bin").filter((name) => !name.startsWith("git"))) {
      fs.symlinkSync(join("/usr/bin", name), join(bin, name));
    }
    for (const [name, text] of Object.entries({ "my-agent": AGENT, "in-container": CONTAINER })) {
      fs.writeFileSync(join(bin, name), text, { mode: 0o755 });
    }
    const text = await ada(
      `cd; PATH=$HOME:${bin}; export AGENTQ_POLL=1 AGENTQ_LEASE_TTL=60; agentq queue create night
      for n in ${JOBS.join(" ")}; do agentq queue enqueue night "Job $n" --id job-$n; done
      ORIGIN=${server.url}/origin.git AGENT=my-agent CONTAINER=in-container ${NIGHT}`,
      1,
    );
    const sound = JOBS.filter((job) => job !== HOPELESS);
    assert.deepEqual(titles().sort(), sound.map((job) => `Job ${job}`).sort(), text);
    for (const job of sound) assert.equal(git(origin, "show", `main:log${job}`), "done");
    assert.deepEqual(git(origin, "show", "main:list").split("\n").sort(), ["1", "2", "3"]);
    const { open } = await ada.json("status");
    assert.deepEqual(open.map(({ title, needs }) => [title, needs]), [[
      `Job ${HOPELESS}`,
      "person",
    ]]);
    assert.match(await ada("agentq log -n 100"), /merge refused/);
    assert.match(await ada("grep -rh 'has this key' ~/logs"), /nothing new was queued/);
    await until("every process to end", () => processesOf(ada.home, "").length === 0);
  });
});
