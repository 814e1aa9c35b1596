/** Each agentq command in the `sh` blocks of the guides works as printed, without settings unless its page needs them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { git, tempDir, write } from "../../helpers/git.ts";
import { github } from "../../hosts/fake-github.ts";
import { startFake } from "../../hosts/fake-host.ts";
import { agentOf, seed, startCi } from "../../hosts/hosted-repository.ts";
import { filesOn, openLabelled, pushTo } from "../../hosts/labels.ts";
import { scenario, until } from "../harness/scenario.ts";
import { blocksOf, folderOf, settingsOf } from "../recipes/project.ts";
import { APPROVE, reject } from "../recipes/reviewer.ts";
import { BLOCKS, CHECK, userIn, withEdits, withProject } from "./guide-blocks.ts";

/** The sections whose blocks no story of this file plays, and why. */
const NOT_PLAYED = {
  "containers.md: Build an image": "It needs Docker.",
  "other-installations.md: Termux": "It needs a phone.",
  "install.md: Installing agentq": "It builds the executable. manual.test.ts plays the demo.",
  "scripting.md: Scripting agentq": "job-loop.extra.test.ts plays it in containers.",
  "where-agents-run.md: Claude Code": "services/agents/ plays it with the real program.",
  "where-agents-run.md: Gemini CLI": "services/agents/ plays it with the real program.",
};

/** The blocks that a story has asked for. */
const claimed = new Set();

/**
 * Declares a story, which must take every block of its sections.
 * @param body gets a function that returns the next of those blocks, and one that returns the rest of a section's
 */
function story(name: string, sections: string[], body): void {
  const blocks = sections.flatMap((section) => BLOCKS.filter((block) => block.section === section));
  for (const block of blocks) claimed.add(block);
  scenario(name, async () => {
    const left = [...blocks];
    const next = () => left.shift()?.text ?? assert.fail(`${sections} lack a block`);
    const restOf = (section: string) => left.filter((block) => block.section === section).map(next);
    await body(next, restOf);
    assert.deepEqual(left, [], "the story has not played these blocks");
  });
}

const WITHOUT_SETTINGS = [false];
const EITHER_WAY = [false, true];

function projectStory(name: string, settings: boolean[], sections: string[], body): void {
  for (const hasSettings of settings) {
    story(
      `${name}, ${hasSettings ? "with init's" : "without"} settings`,
      sections,
      (next, restOf) =>
        withProject(hasSettings, (project) => body({ ...project, hasSettings, next, restOf })),
    );
  }
}

function hostStory(name: string, sections: string[], body): void {
  story(name, sections, async (next) => {
    const host = await startFake(github);
    await body({ host, next }).finally(host.server.close);
  });
}

projectStory(
  "a team sets a project up",
  WITHOUT_SETTINGS,
  [
    "setup.md: 2. Write the settings",
    "setup.md: 3. Try the checks",
    "setup.md: 4. Land the settings",
    "setup.md: 5. Bring in the team",
  ],
  async ({ ada, ben, cloneFor, origin, next }) => {
    const [detected, named, onDev] = next().split("\n");
    assert.match(await cloneFor("cy")(`${named}\ncat agentq.json`), /"make check"/);
    git(origin, "branch", "dev");
    const settings = await cloneFor("di")(`git checkout -q dev\n${onDev}\ncat agentq.json`);
    assert.match(settings, /"branch": "dev"/);

    await ada(detected);
    assert.match(await ada(next()), /1 test passed/);
    await ada(next());
    assert.ok(git(origin, "show", "main:agentq.json").includes(CHECK));

    await ben(next());
    assert.equal(git(ben.dir, "status", "--porcelain"), "");
    assert.match(await ben("git commit -q --allow-empty -m Direct; git push", 1), /agentq submit/);
  },
);

projectStory(
  "an agent stacks two tasks, and repairs the lower of two more",
  WITHOUT_SETTINGS,
  ["daily-use.md: Daily use", "daily-use.md: Fix a refusal"],
  async ({ ada, checked, lines, next }) => {
    await ada(withEdits(next(), "echo parser > parser.txt", "echo search > search.txt"));
    assert.deepEqual(lines(), ["parser", "search"]);

    await ada(`echo bad > login.txt; agentq submit -m Login --no-wait ${checked}
      echo logout > logout.txt; agentq submit -m Logout --no-wait ${checked}`);
    await ada("agentq wait", 1);
    await ada(withEdits(next().replace("reopen 1", "reopen 2"), "echo login > login.txt"));
    await ada("agentq wait");
    assert.deepEqual(lines(), ["login", "logout", "parser", "search"]);
  },
);

projectStory(
  "an agent finishes the task of one that is gone",
  EITHER_WAY,
  ["daily-use.md: Finish another agent's task"],
  async ({ ada, ben, checked, hasSettings, lines, origin, next }) => {
    await ada(`echo bad > login.txt; agentq submit -m Login --no-wait ${checked}`);
    await ben("agentq land");
    await ben(withEdits(next(), "echo login > login.txt"));
    assert.deepEqual(lines(), ["login"]);
    const last = git(origin, "log", "-1", "--format=%an %(trailers:key=Co-authored-by)", "main");
    assert.equal(last.trim(), hasSettings ? "ada Co-authored-by: ben <ben@example.com>" : "ben");
  },
);

projectStory(
  "a team on dev makes a release and a hotfix",
  WITHOUT_SETTINGS,
  ["branches.md: Working on `dev`", "branches.md: Release, and fix a release"],
  async ({ ada, ben, lines, next }) => {
    await ada(`git checkout -qb dev; git push -qu origin dev\n${next()}`);
    await ada("echo feature > feature.txt; agentq submit -m 'Set up agentq'");
    assert.match(await ben("agentq doctor"), /the default branch is dev, because/);
    await ben(next());
    assert.deepEqual(lines("main"), ["feature"]);
    await ben(withEdits(next(), "echo hotfix > login.txt"));
    for (const branch of ["main", "dev"]) assert.deepEqual(lines(branch), ["feature", "hotfix"]);
  },
);

projectStory(
  "an owner warms a machine, lands from a CI job, and looks at the queue",
  WITHOUT_SETTINGS,
  [
    "containers.md: Containers and cloud agents",
    "other-installations.md: A CI job as lander",
    "troubleshooting.md: Troubleshooting",
    "operating.md: Monitor the queue",
  ],
  async ({ ada, checked, lines, url, next }) => {
    await ada(next());
    await ada(`echo login > login.txt; agentq submit -m Login --no-wait ${checked}`);
    const job = userIn(tempDir(), "ci", { PUSH_TOKEN: "token-of-the-job" });
    await job(next().replace("https://HOST/app.git", url));
    assert.deepEqual(lines(), ["login"]);
    assert.match(await ada(next().replace("show 7", "show 0")), /ticket 0: landed/);
    assert.match(
      await ada(`${next()}\ncat agentq.prom`),
      /^agentq_landing_problems_needing_person\S* 0$/m,
    );
  },
);

projectStory(
  "an owner undoes a bad landing, while the pause holds another task",
  EITHER_WAY,
  ["operating.md: Pause, and undo a bad landing"],
  async ({ ada, ben, lines, next }) => {
    await ada("echo good > good.txt; agentq submit -m Good");
    await ada("echo slow > slow.txt; agentq submit -m Slow");
    await ben("echo waiting > waiting.txt; agentq submit -m Waiting --no-wait");
    const [pause, revert, resume] = next().replace("revert 7", "revert 1").split("\n");
    await ada(`${pause}\n${revert}`);
    assert.deepEqual(lines(), ["good"]);
    await ada(resume);
    await ben("agentq wait");
    assert.deepEqual(lines(), ["good", "waiting"]);
  },
);

projectStory(
  "an owner upgrades old settings",
  WITHOUT_SETTINGS,
  ["upgrading.md: Upgrading"],
  async ({ ada, origin, next }) => {
    write(ada.dir, "agentq.json", JSON.stringify({ requires: "0.15", verify: [{ run: CHECK }] }));
    await ada("git add -A; git commit -qm 'Set up agentq'; git push -q");
    await ada(`${next()}\nagentq submit -m 'Upgrade agentq'`);
    const settings = git(origin, "show", "main:agentq.json");
    assert.ok(settings.includes(CHECK) && !settings.includes('"0.15"'), settings);
  },
);

projectStory(
  "scripts wait for all tasks, stream their states, and notify people",
  WITHOUT_SETTINGS,
  [
    "scripting.md: Wait for all tasks",
    "scripting.md: Stream",
    "where-agents-run.md: Notify people",
  ],
  async ({ ada, ben, checked, lines, server, next }) => {
    await ada("echo login > login.txt; agentq submit -m Login --key job-1 --no-wait");
    await ben(next());
    assert.deepEqual(lines(), ["login"]);
    // The line of progress goes to stderr, and may come before or after the line from jq.
    const streamed = /^(waiting for .*\n)?job-1 landed\n(waiting for .*\n)?$/;
    await ben.keepRunning(next(), (printed) => printed(streamed));

    ben.install("curl", 'echo "$@"');
    const requests = server.log.length;
    await ben.keepRunning(next(), async (printed) => {
      await until("the follower to poll", () => server.log.length > requests + 8);
      await ada(`agentq start; echo bad > bad.txt; agentq submit -m Bad ${checked}`, 1);
      await printed(/"text":"Task 1 needs repair: verify command failed"/);
    });
  },
);

/** Stands in for Claude Code. */
const claude = (script: string) =>
  `cat > /dev/null; ${script}
  echo '{"type": "result", "is_error": false, "total_cost_usd": 0, "permission_denials": []}'`;

projectStory(
  "a night closes the issues that have landed",
  EITHER_WAY,
  ["night-shift.md: Jobs from a tracker"],
  async ({ ada, next }) => {
    ada.install("claude", claude('case $AGENTQ_KEY in *1) touch "$AGENTQ_KEY" ;; esac'));
    const exports = {
      gh: [12, 11].map((number) => ({ number, title: `Issue ${number}`, body: "" })),
      glab: [21, 22].map((iid) => ({
        id: 900 + iid,
        iid,
        title: `Issue ${iid}`,
        description: null,
      })),
    };
    for (const [program, issues] of Object.entries(exports)) {
      const list = `echo '${JSON.stringify(issues)}'`;
      ada.install(program, `if [ $2 != close ]; then ${list}; else echo "${program} $*"; fi`);
      const script = next();
      const closed = async () => (await ada(script)).match(/^\w+ issue close.*/gm);
      assert.deepEqual(await closed(), [`${program} issue close ${program === "gh" ? 11 : 21}`]);
      assert.equal(await closed(), null, "a reopened issue is not closed without work");
    }
  },
);

projectStory(
  "agents work through a night",
  WITHOUT_SETTINGS,
  [
    "night-shift.md: A night of work",
    "night-shift.md: Order the jobs",
    "night-shift.md: In the morning",
  ],
  async ({ ada, origin, next, restOf }) => {
    ada.install("claude", claude('echo done > "$AGENTQ_KEY.txt"'));
    const night = next();
    const run = night.trim().split("\n").at(-1).replace("--from TODO.md", "--until-empty");
    await ada(`echo '- [ ] Add login' > TODO.md\n${night}`);
    await ada(`${next()}\n${run}`);
    assert.equal(
      git(origin, "log", "--reverse", "--format=%s", "main"),
      "Start\nAdd login\nAdd the API\nAdd the page",
    );

    ada.install("claude", claude("echo 'Which port?' > .agentq-blocked"));
    await ada(`agentq queue enqueue night --id server 'Start a server'\n${run}`, 1);
    const [status, report, ...others] = restOf("night-shift.md: In the morning");
    for (const block of [status, `${report}; cat ~/night.html`, ...others]) {
      assert.match(await ada(block), /server/);
    }
  },
);

projectStory(
  "an owner ticks the landed boxes, and no others",
  WITHOUT_SETTINGS,
  ["night-shift.md: Tick the landed boxes"],
  async ({ ada, next }) => {
    const recipe = next();
    const run = "agentq run night --from TODO.md --agent claude";
    ada.install("claude", claude('echo done > "$AGENTQ_KEY.txt"'));
    /** In these lists, `[+]` is an open box that the recipe must tick. */
    const save = (list: string) => write(ada.dir, "TODO.md", list.replaceAll("[+]", "[ ]"));
    async function expectTicks(list: string, script = recipe) {
      save(list);
      await ada(script);
      assert.equal(await ada("cat TODO.md"), list.replaceAll("[+]", "[x]"));
    }

    const moved = "- [+] Moved [ ]\r\n  1. [+] Its step\r\n";
    const fenced = "- [ ] Fenced\r\n  ```\r\n  - [ ] Example\r\n  ```\r\n";
    save(`${moved}- [ ] Edited\r\n  Old detail\r\n${fenced}`);
    await ada(run);
    await expectTicks(
      `A stray\rreturn\r\n\r\n- [ ] New\r\n${fenced}${moved} - [ ] Edited\r\n   New detail`,
    );

    // Its owner has opened it again.
    save("- [x] Moved [ ]\n");
    await ada(run);
    await expectTicks(moved.replaceAll("[+]", "[ ]"));

    const section = "### First\n\n- [+] One\n- [+] Two\n";
    save(section);
    await ada(`${run} --job-heading 3`);
    await expectTicks(section.replaceAll("[+]", "[ ]"));
    await expectTicks(
      `### Before\n- [ ] One\n${section}### After\n- [ ] Two\n`,
      recipe.replace("--dry-run", "--dry-run --job-heading 3"),
    );
  },
);

projectStory(
  "a night waits for its reviewer",
  [true],
  ["night-shift.md: Wait for a reviewer"],
  async ({ ada, ben, lines, origin, next }) => {
    const settings = { ...JSON.parse(await ada("cat agentq.json")), ...settingsOf("review") };
    write(ada.dir, "agentq.json", JSON.stringify(settings));
    await ada("git commit -qam 'Review every file'; git push -q");
    ada.install(
      "claude",
      `grep -q 'Changes requested: Say more' && word=more; ${claude("echo ${word:-less} > a.txt")}`,
    );
    ben.install("claude", `if grep -q +more; then ${APPROVE}; else ${reject("Say more")}; fi`);
    const loop = `REVIEW_POLL_SECONDS=1 ${folderOf("review")}/${blocksOf("review")[0]}`;
    await ben.keepRunning(loop, async () => {
      const output = await ada(`echo '- [ ] Speak' > TODO.md\n${next()}`);
      assert.match(output, /Speak: repair: Changes requested: Say more/);
    });
    assert.deepEqual(lines(), ["more"]);
    assert.match(git(origin, "log", "-1", "main"), /Agentq-Approved-By: ben/);
  },
);

projectStory(
  "a night is reviewed before it reaches main",
  EITHER_WAY,
  ["night-shift.md: Review before `main`"],
  async ({ ada, ben, origin, next, hasSettings }) => {
    const check = hasSettings ? "" : `export AGENTQ_VERIFY_CMD="${CHECK}"\n`;
    const files = () => git(origin, "ls-tree", "--name-only", "main").match(/^\w+(?=.*\.txt)/gm);
    ada.install("claude", claude('echo done > "$AGENTQ_KEY.txt"'));
    await ada(`${check}printf -- '- [ ] Good\\n- [ ] Poor\\n' > TODO.md\n${next()}`);
    assert.equal(files(), null);
    await ben(`${check}echo 1 > meanwhile.txt; agentq submit -m Meanwhile`);
    const [id] = /poor-\w+/.exec(await ada("agentq run night --status Poor"));
    await ada(check + next().replace("ID", id));
    assert.deepEqual(files(), ["good", "meanwhile"]);
    assert.doesNotMatch(git(origin, "ls-tree", "--name-only", "main"), /TODO/);
  },
);

hostStory(
  "a lander lands labelled pull requests, without settings",
  ["hosts.md: Cloud agents"],
  async ({ host, next }) => {
    const owner = seed(host, null);
    const lander = userIn(agentOf(host).dir, "lander");
    const [once, watching] = next().split("\n");
    pushTo(owner, "first", { first: "1\n" });
    await openLabelled(host, "first");
    await lander(once);
    pushTo(owner, "second", { second: "1\n" });
    await openLabelled(host, "second");
    await lander.keepRunning(watching, (printed) => printed(/ticket 1: landed/));
    assert.deepEqual(filesOn(host), ["README", "first", "second"]);
  },
);

hostStory(
  "an agent lands an approved pull request",
  ["protected-branches.md: Approvals"],
  async ({ host, next }) => {
    seed(host);
    await host.protect({ approvals: 1 });
    const ada = userIn(agentOf(host).dir, "ada");
    const [beforePull, afterPull] = next().split(/^gh pr create .*/m);
    await ada(`echo 1 > login\n${beforePull}`);
    const number = await host.openPull("login", "Add login");
    await host.review(number, true);
    const ci = startCi(host);
    await ada(afterPull.replace("--pr 12", `--pr ${number}`)).finally(ci.stop);
    assert.ok(filesOn(host).includes("login"));
  },
);

test("a story plays every block of the guides, or the list above says why none does", () => {
  const unplayed = BLOCKS.filter((block) => !claimed.has(block)).map(({ section }) => section);
  assert.deepEqual([...new Set(unplayed)].sort(), Object.keys(NOT_PLAYED).sort());
});
