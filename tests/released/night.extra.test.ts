/** A copy of the night shift's scripts of 0.16 goes on working, without git. A container is a pid namespace with a home of its own. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { rejectPush } from "../git/transport-http/rejection.ts";
import { git, tempDir } from "../helpers/git.ts";
import { needs } from "../helpers/groups.ts";
import { releasedFiles } from "../helpers/released.ts";
import { size } from "../helpers/size.ts";
import { scenario, until } from "../e2e/harness/scenario.ts";
import { processesOf } from "../e2e/harness/waiters.ts";
import { isPush, withWorld } from "../e2e/submit/world.ts";

let release: string | undefined;
const released = (path: string): string =>
  join(release ??= releasedFiles("0.16.0", ["examples/night", "docs/guides/night-shift.md"]), path);
const script = (name: string): string => released(`examples/night/${name}.sh`);
/** The quick size has each job that AGENT treats specially, and each fate of CONTAINER. */
const JOBS = size(
  [1, 2, 3, 4, 5, 6, 7, 10, 11, 13, 14, 18],
  Array.from({ length: 20 }, (_, index) => index + 1),
);
const [IDLE, HOPELESS, EDITS_AFTER_SUBMIT] = [10, 13, 18];

/**
 * Jobs 1 to 3 conflict, and 7 and 13 do not compile. 6, 7, 11 and 18 submit by themselves, and 11 then dies.
 * Job 14 meets a usage limit, and so do the repairs: that of 7 as often as a task has take-overs.
 * A job that landed twice would have two lines in its log.
 */
const AGENT = `#!/bin/sh
text=$(cat); n=\${AGENTQ_KEY#job-}
limit() { for try; do ! mkdir $MARKS/limit-$try 2>/dev/null || exit 75; done; }
case $text in *"Job $n"*"Details of $n"*) ;; *) exit 1 ;; esac
case $text in
Job*)
  case $n in ${IDLE}) exit ;; 14) limit job1 job2 ;; esac
  echo done >> log$n
  case $n in 1|2|3) echo $n >> list ;; 7|${HOPELESS}) echo broken > job$n.c ;; esac
  case $n in
    6) agentq submit -m "Own 6" --background && agentq wait ;;
    7) agentq submit -m "Own 7" --no-wait ;;
    11) agentq submit -m "Own 11" --no-wait; kill -9 $$ ;;
    ${EDITS_AFTER_SUBMIT}) agentq submit -m "Own $n" --no-wait; echo more > more ;;
  esac ;;
*job7.c*) limit 1 2 3; echo 'extern int fixed;' > job7.c; agentq submit --no-wait ;;
*job${HOPELESS}.c*) exit 1 ;;
*list*) sed -i '/^[<=>]/d' list; limit conflict ;;
esac`;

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

/**
 * Shell commands that leave the clone, and put the two programs and everything but git on the path.
 * A queue for the scripts is created after them, because one from a clone belongs to that project.
 */
function setUp(server, agent, container) {
  const bin = tempDir();
  for (const name of fs.readdirSync("/usr/bin").filter((name) => !name.startsWith("git"))) {
    fs.symlinkSync(join("/usr/bin", name), join(bin, name));
  }
  for (const [name, text] of Object.entries({ "my-agent": agent, "in-container": container })) {
    fs.writeFileSync(join(bin, name), text, { mode: 0o755 });
  }
  return `cd; PATH=$HOME:${bin}; export AGENTQ_POLL=1 AGENTQ_LEASE_TTL=60 MARKS=$HOME
    export ORIGIN=${server.url}/origin.git AGENT=my-agent CONTAINER=in-container`;
}

scenario("a night lands every job that can pass exactly once, and names the others", () => {
  needs("namespaces");
  return withWorld(async ({ ada, server, origin, titles }) => {
    const shell = setUp(server, AGENT, CONTAINER);
    // The night is shorter than the rest after an aborted repair, so it does not wait for that.
    const text = await ada(
      `${shell}; agentq queue create night
      for n in ${JOBS.join(" ")}; do
        agentq queue enqueue night "Job $n\nDetails of $n" --id job-$n
      done
      NIGHT_SECONDS=590 ${script("night")} 2>&1`,
      1,
    );
    const landed = JOBS.filter((job) => job !== HOPELESS && job !== IDLE);
    const titleOf = (job) => `${[6, 7, 11, 18].includes(job) ? "Own" : "Job"} ${job}`;
    assert.deepEqual(titles().sort(), landed.map(titleOf).sort(), text);
    for (const job of landed) assert.equal(git(origin, "show", `main:log${job}`), "done");
    assert.deepEqual(git(origin, "show", "main:list").split("\n").sort(), ["1", "2", "3"]);
    const { number } = await ada.json(`status --key job-${HOPELESS}`);
    assert.deepEqual(text.trimEnd().split("\n").slice(-4), [
      `job-${IDLE} dead-letter`,
      `job-${HOPELESS} failed (task ${number})`,
      `job-${EDITS_AFTER_SUBMIT} dead-letter`,
      `${JOBS.length - 3} of ${JOBS.length} jobs landed, 2 dead-letter, 1 failed`,
    ], text);
    assert.doesNotMatch(text, /stopped by SIGTERM/);
    assert.match(await ada("agentq log -n 100"), /merge refused/);
    assert.match(await ada("cat ~/logs/night/job-11.*"), /An earlier attempt has submitted/);
    assert.match(await ada("ls ~/logs/night/job-14.*"), /^(.*\.1\.log\n){3}$/);
    await until("every process to end", () => processesOf(ada.home, "").length === 0);
  });
});

scenario(
  "a night ends at its deadline, continues later, and refuses a used id",
  () =>
    withWorld(async ({ ada, server }) => {
      const agent = "#!/bin/sh\ntest -e ~/quota || exit 75; cat > note";
      const shell = setUp(server, agent, '#!/bin/sh\nexec "$1"');
      await ada(`${shell}; agentq queue create night; agentq queue enqueue night One --id a`);
      await ada(`agentq clone ${server.url}/origin.git ~/repairs`);
      assert.match(
        await ada(`${shell}; NIGHT_SECONDS=2 ${script("night")} 2>&1`, 1),
        /work was done.\na unfinished\n0 of 1 jobs landed, 1 unfinished\n$/,
      );
      assert.match(
        await ada(`${shell}; touch quota; ${script("night")} 2>&1`),
        /\n1 of 1 jobs landed\n$/,
      );
      assert.match(
        await ada(`${shell}; agentq queue enqueue night Two --id a; ${script("night")} 2>&1`, 1),
        /Another job has used the id a[^]*\n0 of 1 jobs landed, 1 dead-letter\n$/,
      );
    }),
);

scenario(
  "a job with the id and text of an earlier night's is not reported as landed",
  () =>
    withWorld(async ({ ada, server, titles }) => {
      const shell = setUp(server, "#!/bin/sh\necho run >> ~/runs; cp ~/runs deps", "");
      const night = (directory: string, id: string, status: number): Promise<string> =>
        ada(
          `${shell}; mkdir -p ${directory}; cd ${directory}
          agentq queue create night; agentq queue failed prune night
          agentq queue enqueue night Update --id ${id}; CONTAINER=env ${script("night")} 2>&1`,
          status,
        );
      await night("monday", "deps", 0);
      let text = "";
      for (const directory of ["monday", "tuesday"]) {
        text = await night(directory, "deps", 1);
        assert.match(text, /\ndeps dead-letter\n0 of 1 jobs landed, 1 dead-letter\n$/);
      }
      assert.equal(await ada("cat ~/runs"), "run\n");
      await night("wednesday", /such as (deps-[\d-]+)/.exec(text)[1], 0);
      assert.deepEqual(titles(), ["Update", "Update"]);
    }),
);

scenario(
  "AGENTQ_CONCURRENCY limits a night's agents, including the one that repairs",
  () =>
    withWorld(async ({ ada, server, files }) => {
      // A repair is due while b runs, and c cannot start without one.
      const agent = `#!/bin/sh
        case $AGENTQ_KEY in
          a) test -e a.c && echo 'extern int a;' > a.c || echo broken > a.c ;;
          b) sleep 4; touch b ;;
          c) touch c ;;
        esac`;
      const container = `#!/bin/sh
        mkdir ~/busy || touch ~/overlap
        "$1"; status=$?; rmdir ~/busy; exit $status`;
      const text = await ada(
        `${setUp(server, agent, container)}; agentq queue create night
        agentq queue enqueue night A --id a; agentq queue enqueue night B --id b
        agentq queue enqueue night 'C\nAfter: a' --id c
        AGENTQ_CONCURRENCY=1 NIGHT_POLL_SECONDS=2 ${script("night")} 2>&1`,
      );
      assert.match(text, /\n3 of 3 jobs landed\n$/);
      assert.deepEqual(files(), ["a.c", "b", "c"]);
      await ada("test ! -e ~/overlap");
    }),
);

scenario(
  "a night takes an urgent task first, waits across its queues, and counts both",
  () =>
    withWorld(async ({ ada, server, titles }) => {
      const agent = "#!/bin/sh\ntest $AGENTQ_KEY != idle || exit 65; cat > $AGENTQ_KEY";
      const shell = setUp(server, agent, '#!/bin/sh\nexec "$1"');
      const guide = fs.readFileSync(released("docs/guides/night-shift.md"), "utf8");
      const [, urgent] = /## An urgent task\s+```sh\n([^`]*)/.exec(guide);
      const text = await ada(
        `${shell}; agentq queue create night
        agentq queue enqueue night 'Early\nAfter: late' --id early
        agentq queue enqueue night First --id first
        ${urgent}
        agentq queue enqueue night-urgent 'Late\nAfter: first' --id late
        agentq queue enqueue night-urgent Idle --id idle
        AGENTQ_VERBOSE=1 NIGHT_POLL_SECONDS=4 ${script("night")} 2>&1`,
        1,
      );
      assert.deepEqual(
        [...text.matchAll(/ in (night\S*): started/g)].slice(0, 4).map(([, queue]) => queue),
        ["night-urgent", "night-urgent", "night-urgent", "night"],
      );
      assert.match(text, /\nidle dead-letter\n4 of 5 jobs landed, 1 dead-letter\n$/);
      assert.deepEqual(titles().sort(), ["Early", "First", "Fix the login", "Late"]);
    }),
);

scenario(
  "a job starts its agent only if the work can be committed under its title",
  () =>
    withWorld(async ({ ada, server }) => {
      const shell = setUp(server, "#!/bin/sh\ntouch ~/ran; echo a > a", "");
      const job = (text: string, status: number, before = "true"): Promise<string> =>
        ada(
          `${shell}; ${before}; printf '${text}' | TMPDIR=~ AGENTQ_MESSAGE_ID=a ${script("job")}`,
          status,
        );
      assert.match(await job(" \\n\\n", 65), /no text/);
      for (const text of ["Caf\\351", "%0200000d"]) {
        assert.match(await job(text, 65), /cannot be a commit message/);
      }
      assert.match(await job(`Use ghp_${"DqgDg3tU1QII3uwBLY"}sPvAfrJPKMkbec7f4b`, 65), /a secret/);
      assert.match(await job("Add a", 1, "mv .gitconfig away"), /your name is not set/);
      await ada("cd; mv away .gitconfig; test ! -e ran");
      await job("\\r\\n \\nAdd a\\nDetails", 0);
      assert.equal((await ada.json("status --key a")).title, "Add a");
    }),
);

scenario(
  "a job publishes more than its title only on request, and neither skips CI nor closes an issue",
  () =>
    withWorld(async ({ ada, server, origin }) => {
      const agent = `#!/bin/sh
        cat > ~/prompt; touch $AGENTQ_KEY; test $AGENTQ_KEY != own || agentq submit -m Own --no-wait`;
      const shell = setUp(server, agent, "");
      const text = "Fix #7 [skip ci]\n\nAsk jane@example.com, then close #12. [no ci]\n";
      async function land(id: string, variables = ""): Promise<string> {
        await ada(
          `${shell}; printf '${text}' | ${variables} TMPDIR=~ AGENTQ_MESSAGE_ID=${id} ${
            script("job")
          }`,
        );
        assert.equal(await ada("cat ~/prompt"), text);
        await ada("agentq land");
        return git(origin, "log", "--all", "--format=%B");
      }
      assert.match(await land("a"), /^Fix \(#7\) \(skip ci\)$/m);
      assert.doesNotMatch(await land("own", "NIGHT_PUBLISH_TEXT=0"), /jane/);
      const messages = await land("b", "NIGHT_PUBLISH_TEXT=1");
      assert.match(messages, /^> Ask jane@example.com, then close \(#12\). \(no ci\)$/m);
      assert.doesNotMatch(messages, /Fix #7|close #12|ci]/);
    }),
);

scenario(
  "the Docker sample overrides only the variables that the host has",
  () =>
    withWorld(async ({ ada }) => {
      fs.writeFileSync(join(ada.home, "docker"), '#!/bin/sh\necho "$@"', { mode: 0o755 });
      const words = await ada(
        `IMAGE=image NIGHT_PUBLISH_TEXT=1 GIT_AUTHOR_NAME='A B' GIT_AUTHOR_EMAIL= ${
          script("container")
        } job.sh`,
      );
      assert.deepEqual(words.match(/-e (GIT_\w+|AGENTQ_TOKEN|NIGHT_\w+)/g), [
        "-e NIGHT_PUBLISH_TEXT",
        "-e GIT_AUTHOR_NAME",
      ]);
    }),
);

scenario(
  "a job whose submit fails keeps its edits in private, and they can land from there",
  () =>
    withWorld(async ({ ada, server, origin, titles }) => {
      const secret = `ghp_${"DqgDg3tU1QII3uwBLY"}sPvAfrJPKMkbec7f4b`;
      const shell = setUp(server, '#!/bin/sh\nprintf "work\\n$MORE" > $AGENTQ_KEY', "");
      const url = `${server.url.replace("//", "//bot:hourly-token@")}/origin.git`;
      for (const [key, more] of [["declined", ""], ["leaky", secret]]) {
        server.intercept = (exchange, response) =>
          isPush(exchange) && rejectPush(exchange, response, "pre-receive hook declined");
        const log = await ada(
          `${shell}; mkdir box; cp .gitconfig box; trap 'rm -rf box' EXIT
        echo Add ${key} | TMPDIR=~/box HOME=~/box ORIGIN=${url} MORE=${more} AGENTQ_MESSAGE_ID=${key} ${
            script("job")
          }`,
          1,
        );
        server.intercept = null;
        const kept = /kept in (.*)/.exec(log)[1];
        assert.ok(!log.includes(secret) && !log.includes("hourly-token"), log);
        assert.equal(fs.statSync(join(kept, "..")).mode & 0o777, 0o700);
        await ada(`grep -r hourly-token ${kept}`, 1);
        if (more) await ada(`cd ${kept}; ${/agentq scrub/.exec(log)[0]}`);
        await ada(`cd ${kept}; sed -i /ghp_/d ${key}; agentq submit --key ${key} -m "Add ${key}"`);
        assert.equal(git(origin, "show", `main:${key}`), "work");
      }
      assert.deepEqual(titles(), ["Add declined", "Add leaky"]);
    }),
);

scenario(
  "a night without settings ends before any agent runs",
  () =>
    withWorld(async ({ ada, server }) => {
      const shell = setUp(server, "#!/bin/sh\ntouch ~/ran", '#!/bin/sh\nexec "$1"');
      await ada("git rm -f agentq.json; git commit -m Bare; git push");
      await ada(`${shell}; agentq queue create night; agentq queue enqueue night One`);
      assert.match(await ada(`${shell}; ${script("night")}`, 2), /run agentq init/);
      await ada("test ! -e ~/ran");
    }),
);

scenario(
  "another host retries and repairs what an agent has submitted, and leftover edits never land",
  () =>
    withWorld(async ({ ada, ben, server, files }) => {
      const text = 'Add it\n\n# Say "hi" in C:\\new\\\nAgentq-Ticket: 9\\';
      const shell = setUp(
        server,
        `#!/bin/sh
      cat > ~/prompt-$AGENTQ_KEY
      test -e $AGENTQ_KEY.c || { echo broken > $AGENTQ_KEY.c; exec agentq submit -m Own --no-wait; }
      echo 'extern int fixed;' > $AGENTQ_KEY.c
      test $AGENTQ_KEY != a || { touch stray; exit 1; }
      agentq submit --no-wait; ls > ~/files-$AGENTQ_KEY; touch late; agentq commit -m Late`,
        "",
      );
      const run = (name, id, input) =>
        `${shell}; printf %s '${input}' | NIGHT_PUBLISH_TEXT=1 TMPDIR=~ AGENTQ_MESSAGE_ID=${id} ${
          released(`examples/night/${name}`)
        }`;
      await ada(run("job.sh", "a", `Add it\nghp_${"DqgDg3tU1QII3uwBLY"}sPvAfrJPKMkbec7f4b`));
      for (const id of ["b", "c"]) await ada(run("job.sh", id, text));
      assert.match(await ben(run("job.sh", "b", text)), /An earlier attempt/);
      assert.match(await ben(run("job.sh", "b", "Add it"), 65), /Another job/);
      await ada("agentq land");
      await ben(
        `${shell}; cd ${ben.dir}; touch .git/jobs-running; ${script("repair")}`,
        3,
      );
      assert.ok((await ben("cat ~/prompt-b")).endsWith(`${text}\n`));
      assert.doesNotMatch(await ben("cat ~/prompt-a ~/files-c"), /ghp_|^late$|^stray$/m);
      await ada("agentq cancel 0; agentq land");
      assert.deepEqual(files(), ["b.c", "c.c"]);
      for (const [key, why] of [["a", /no longer land/], ["d", /itself/], ["typo", /neither/]]) {
        assert.match(
          await ben(
            `cd; agentq queue create night; ${
              run("after.sh true", "d", `Next\nAfter: b\nAfter: ${key}`)
            }`,
            65,
          ),
          why,
        );
      }
    }),
);

scenario(
  "a job with an accepted secret can wait in the origin, until it is purged",
  () =>
    withWorld(async ({ ada, server }) => {
      const jobs = tempDir();
      git(jobs, "init", "--bare");
      const shell = `${
        setUp(server, "", "")
      }; export AGENTQ_BACKEND=origin:${jobs} AGENTQ_MESSAGE_ID=b`;
      const send = `${shell}; printf 'Use postgres://me:hunter22@localhost/db\\nAfter: a\\n' |`;
      await ada(
        /`(.*?)`/.exec(
          await ada(`agentq queue peek night --backend origin: --remote ${jobs}`, 2),
        )[1],
      );
      await ada(`${shell}; agentq queue enqueue night First --id a`);
      const enqueue = `${send} agentq queue enqueue night --id b`;
      await ada(`${enqueue} ${/--accept .*/.exec(await ada(enqueue, 1))[0]}`);
      assert.match(await ada(`${send} ${script("job")}`), /b waits for a/);
      assert.match(await ada(`${shell}; agentq queue messages night`), /"id":"b".*"dueAt"/);
      const preview = await ada(
        `${shell}; agentq queue cancel night b; agentq purge --remote ${jobs}`,
      );
      assert.match(await ada(/Next, run: (.*)/.exec(preview)[1]), /purged 2 old payloads/);
      assert.doesNotMatch(git(jobs, "log", "--all"), /hunter22/);
    }),
);
