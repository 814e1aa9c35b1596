/** The records, lists and clones that `run` of released versions stored. */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { openBackend } from "../../../mod.ts";
import { git } from "../../helpers/git.ts";
import { installClaude } from "../place.ts";
import { filesOfMain, LIMIT, renewRecords, since, unpack } from "./fixtures.ts";

/** Unpacks the records of `run`, which would otherwise lose their clones after a week. */
function unpackNight(name: string) {
  const place = unpack(name);
  renewRecords(join(place.dir, "state/jobs"));
  return place;
}

// 0.19 is the last release with its queues in the machine's store, and the first with events in its records.
for (const forVersions of [since("0.18.0", "0.19.0"), since("0.20.0")]) {
  forVersions(
    "night: both jobs are shown, and the blocked one goes on with its edits",
    (version) => {
      const { dir, run, json } = unpackNight(`${version}/night`);
      const clone = { cwd: "clone" };

      const { jobs } = json(["run", "night", "--status"], clone);
      assert.deepEqual(
        jobs.map(({ id, outcome, blocked, lastWords }) => [id, outcome, blocked, lastWords]),
        [["page", "landed", null, "page"], ["server", "dead-letter", "Which port?", "server"]],
      );
      run(["queue", "failed", "retry", "night", "server", "--note", "8080"], clone);
      run(["run", "night", "--until-empty", "--", "sh", "-c", "grep 8080 >> server.txt"], clone);
      assert.match(git(join(dir, "origin.git"), "show", "main:server.txt"), /^server\n.*8080/);
    },
  );
}

const RUN_PLAN = ["run", "night", "--from", "/mnt/plan.md", "--json"];
/** It logs its start, and adds a line to the file that is named after its job. */
const AGENT = [
  "--",
  "sh",
  "-c",
  "id=${AGENTQ_KEY%%-*}; echo $id >> /mnt/starts; echo new >> $id.txt",
];

const byTitle = (jobs, read: (job) => unknown) =>
  Object.fromEntries(jobs.map((job) => [job.title, read(job)]));

since("0.20.0")("plan: an answer lands its job and the waiting one, and no other", (version) => {
  const { dir, run, json } = unpackNight(`${version}/plan`);
  const [origin, clone] = [join(dir, "origin.git"), { cwd: "clone" }];

  const before = byTitle(json(["run", "night", "--status"], clone).jobs, (job) => job);
  assert.equal(before.Server.blocked, "Which one?");
  assert.equal(before.Client.waitsFor, before.Server.id);
  assert.equal(before.Search.isSetAside, true);
  assert.match(before.Search.failure, /^search.txt:bad$/m);

  run(["queue", "failed", "retry", "night", before.Server.id, "--note", "This one"], clone);
  const { jobs } = JSON.parse(String(run([...RUN_PLAN, ...AGENT], { ...clone, status: 1 })));
  assert.deepEqual(byTitle(jobs, ({ state, isDone }) => [state, isDone]), {
    "Page *one*": ["landed", true],
    Docs: ["no-change", true],
    Server: ["landed", true],
    Client: ["landed", true],
    Logo: ["removed", false],
  });
  assert.equal(readFileSync(join(dir, "starts"), "utf8"), "server\nclient\n");
  assert.equal(git(origin, "log", "--format=%s", "main"), "Client\nServer\nPage *one*\nFirst");
  assert.equal(git(origin, "show", "main:server.txt"), "server\nnew");
});

since("0.20.0")(
  "plan: another machine reads the digests, and the task that was set aside",
  (version) => {
    const { dir, run } = unpack(`${version}/plan`);
    rmSync(join(dir, "state"), { recursive: true });
    function preview(details: string) {
      writeFileSync(join(dir, "plan.md"), `- [ ] Page *one*\n  ${details}\n- [ ] Search\n`);
      const { items } = JSON.parse(String(run([...RUN_PLAN, "--dry-run"], { cwd: "clone" })));
      return items.map(({ action, state }) => [action, state]);
    }

    assert.deepEqual(preview("In blue."), [["skip", "landed"], ["adopt", null]]);
    assert.deepEqual(preview("In red."), [["hold", "needs-person"], ["adopt", null]]);
  },
);

since("0.20.0")("reworded: the retried job replaces its task, and the other is held", (version) => {
  const { dir, run } = unpackNight(`${version}/reworded`);
  const [origin, clone] = [join(dir, "origin.git"), { cwd: "clone" }];

  run(["queue", "failed", "retry", "night", "footer-26c87bb51e", "--note", "Dark red"], clone);
  const { jobs } = JSON.parse(String(run([...RUN_PLAN, ...AGENT], { ...clone, status: 1 })));
  assert.deepEqual(byTitle(jobs, ({ state }) => state), {
    Header: "needs-person",
    Footer: "landed",
  });
  assert.equal(readFileSync(join(dir, "starts"), "utf8"), "footer\n");
  assert.equal(git(origin, "show", "main:footer.txt"), "blue\nnew");
});

since("0.20.0")("spending: what a killed run has spent counts against the next", (version) => {
  const { dir, run, json } = unpackNight(`${version}/spending`);
  const clone = { cwd: "clone" };
  installClaude(dir, "touch /mnt/starts");

  const [one] = json(["run", "night", "--status"], clone).jobs;
  assert.equal(one.costUsd, 3);
  assert.match(one.marks.find(({ kind }) => kind === "rules").items[0], /Bash\(make docs\)/);
  const capped = [...RUN_PLAN, "--agent", "claude", "--max-cost", "6"];
  assert.match(
    String(run(capped, { ...clone, status: 1, from: "stderr" })),
    /\$6\b/,
  );
  assert.ok(!existsSync(join(dir, "starts")));
});

since("0.21.0")(
  "plan: dead letters keep their kinds, and a decision its cause",
  async (version) => {
    const { dir, json } = unpack(`${version}/plan`);
    const [store] = readdirSync(join(dir, "state/stores"));
    const backend = await openBackend(`store:${dir}/state/stores/${store}`, { repository: null });
    try {
      const letters = await backend.failed.list("night");
      const letterOf = (name: string) => letters.find(({ id }) => id.startsWith(name));
      const [docs, server, client] = ["docs", "server", "client"].map(letterOf);
      const tip = git(join(dir, "origin.git"), "rev-parse", "main");
      assert.deepEqual([docs.kind, docs.commit], ["not-needed", tip]);
      assert.deepEqual([server.kind, client.kind, client.parent], [
        "blocked",
        "follows",
        server.id,
      ]);
      for (const { reason } of letters) assert.doesNotMatch(reason, /agentq:kind/);
    } finally {
      await backend.close();
    }
    assert.equal(json(["status", "1"], { cwd: "clone" }).ended.cause, "setAside");
  },
);

since("0.21.0")("returned: both items are held, and so is one that returns later", (version) => {
  const { dir, run, json } = unpackNight(`${version}/returned`);
  const clone = { cwd: "clone" };

  const before = byTitle(json(["run", "night", "--status"], clone).jobs, (job) => job);
  assert.deepEqual([before.Header.state, before.Logo.state], ["needs-person", "removed"]);
  assert.deepEqual(before.Page.marks, [{ kind: "left-out", items: [".env"] }]);

  writeFileSync(join(dir, "plan.md"), "- [ ] Page\n- [ ] Header\n- [ ] Footer\n- [ ] Logo\n");
  const { jobs } = JSON.parse(String(run([...RUN_PLAN, ...AGENT], { ...clone, status: 1 })));
  assert.deepEqual(byTitle(jobs, ({ state }) => state), {
    Page: "landed",
    Header: "needs-person",
    Footer: "needs-person",
    Logo: "removed",
  });
  assert.ok(!existsSync(join(dir, "starts")));
});

since("0.21.0")("renamed: the moved job gets its patch, and another URL is noticed", (version) => {
  const { dir, run, json } = unpackNight(`${version}/renamed`);
  const clone = { cwd: "clone" };
  const useUrl = (url: string) => git(join(dir, "clone"), "remote", "set-url", "origin", url);
  const retry = ["queue", "failed", "retry", "night", "server"];

  useUrl("/mnt/other.git");
  assert.match(
    String(run(retry, { ...clone, status: 64, from: "stderr" })),
    /\/mnt\/\w+\.git.*\/mnt\/other\.git/,
  );
  useUrl("/mnt/renamed.git");
  assert.equal(json(["run", "night", "--status"], clone).jobs[0].blocked, "Which port?");
  run(retry, clone);
  run(["run", "night", "--until-empty", "--", "git", "apply", ".agentq-earlier.patch"], clone);
  assert.equal(git(join(dir, "renamed.git"), "show", "main:server.txt"), "server");
});

/** Only 0.17 had slots. */
const withSlots = (name: string, body: (version: string) => unknown) =>
  test(`0.17.0 ${name}`, LIMIT, () => body("0.17.0"));

withSlots("slot: the finished work of a job lands without its agent", (version) => {
  const { dir, run } = unpack(`${version}/slot`);
  const clone = { cwd: "clone" };

  run(["queue", "failed", "retry", "night", "page"], clone);
  run(["run", "night", "--until-empty", "--max-attempts", "1", "--", "false"], clone);
  assert.deepEqual(filesOfMain(join(dir, "origin.git")), ["a.txt", "page.txt"]);
});

withSlots(
  "slot: a paused job goes on with its edits, and the slot is then removed",
  (version) => {
    const { dir, run } = unpack(`${version}/slot`);
    const slot = join(dir, "state/slots/6e1ab93306e9/1");
    // Before the pause, nothing was submitted.
    for (const path of ["../../../submissions", ".git/agentq-tasks", ".git/refs/agentq-tasks"]) {
      rmSync(join(slot, path), { recursive: true });
    }
    writeFileSync(
      `${slot}.json`,
      readFileSync(`${slot}.json`, "utf8").replace('"finished"', '"unfinished"'),
    );

    run(["queue", "failed", "retry", "night", "page"], { cwd: "clone" });
    run(["run", "night", "--until-empty", "--", "cp", "page.txt", "copy.txt"], { cwd: "clone" });
    assert.deepEqual(filesOfMain(join(dir, "origin.git")), ["a.txt", "copy.txt", "page.txt"]);
    assert.deepEqual(readdirSync(join(slot, "..")), []);
  },
);

withSlots(
  "slot: the edits of a job that is not in its queue are named, and stay",
  (version) => {
    const { dir, run } = unpack(`${version}/slot`);
    const slot = "state/slots/6e1ab93306e9/1";

    const output = run(["run", "night", "--until-empty", "--", "false"], {
      cwd: "clone",
      from: "stderr",
    });
    assert.match(String(output), new RegExp(`/mnt/${slot}\\b`));
    assert.equal(readFileSync(join(dir, slot, "page.txt"), "utf8"), "page\n");
  },
);
