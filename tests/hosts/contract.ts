/** What every host must do for the lander. It runs against real Gitea, the fakes, and a scratch repository. */
import assert from "node:assert/strict";
import { hostChecks } from "../../src/landing/setup/doctor/host.ts";
import { connectHost } from "../../src/landing/lander/hosts/connect.ts";
import { pullRequestHead } from "../../src/landing/lander/hosts/pull-head.ts";
import { servicesOnPulls } from "../../src/landing/lander/hosts/expected/services.ts";
import { hostedSettings } from "../../src/landing/lander/hosts/suggest.ts";
import type { Refusal } from "../../src/landing/lander/workspace/workspace.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { git } from "../helpers/git.ts";
import { type Bench, openBench, signal } from "./bench.ts";
import {
  apiRequests,
  type HostedRepository,
  jobUrl,
  mainOf,
  type Protection,
  stagedRefs,
} from "./hosted-repository.ts";

const states = async (repository: HostedRepository): Promise<string[]> =>
  (await repository.pulls()).map(({ state }) => state);

const reportOf = (answer: unknown): string => (answer as Refusal).report;

export function hostContract(host: string, create: () => Promise<HostedRepository>): void {
  function test(
    name: string,
    { method, ...protection }: Protection & { method?: string },
    body: (bench: Bench, repository: HostedRepository) => Promise<void>,
  ): void {
    scenario(`${host}: ${name}`, async () => {
      const bench = await openBench(await create(), { method });
      await bench.repository.protect(protection);
      await body(bench, bench.repository).finally(bench.close);
    });
  }

  test("a later holder finds, publishes and removes a staged commit", {}, async (bench, repo) => {
    const staging = await bench.staging("``` @all [skip ci]");
    assert.doesNotMatch(String(staging.objects.read(staging.commit).data), /\[skip ci]/);
    for (const _ of [1, 2]) await (await bench.holder()).checks.start(staging, signal);
    const [pull, ...others] = await repo.pulls();
    assert.deepEqual([pull.title, others], ["chore: land agentq ticket 0", []]);
    assert.ok(pull.body.includes("\n```\n0  ''' @all (skip ci)\n```"), pull.body);

    const hosted = await bench.holder();
    const [run] = await bench.poll(hosted);
    assert.deepEqual([run.commit, run.state], [staging.commit, "pending"]);
    assert.match(run.report, /^ci: has not reported$/m);
    assert.equal(await bench.publish(hosted, staging), "rejected");

    await repo.report(staging.commit, "success");
    assert.equal((await bench.poll(hosted))[0].state, "passed");
    assert.equal(await bench.publish(await bench.holder(), staging), "published");
    assert.equal(mainOf(repo), staging.commit);
    assert.equal((await hosted.statusOf(staging.commit, signal)).state, "passed");
    await hosted.checks.cancel(run, signal);
    assert.deepEqual([await states(repo), stagedRefs(repo)], [["merged"], ""]);
  });

  test(
    "the newest reports on all pages count",
    {},
    async (bench, repo) => {
      const [hosted, staging] = [await bench.holder(), await bench.staging("Work")];
      await hosted.checks.start(staging, signal);
      await repo.report(staging.commit, "pending");
      assert.equal((await bench.poll(hosted))[0].state, "pending");
      await repo.report(staging.commit, "failure", "first");
      const pageSize = repo.kind === "gitea" ? 50 : 100;
      for (let i = 0; i < pageSize; i++) await repo.report(staging.commit, "success", `job ${i}`);
      await repo.report(staging.commit, "failure", "last");
      await repo.report(staging.commit, "skipped");
      const [run] = await bench.poll(hosted);
      assert.equal(run.state, "failed");
      for (const job of ["first", "last"]) {
        assert.ok(run.report.includes(`${job}: failed ${jobUrl(job)}`), run.report);
        await repo.report(staging.commit, "success", job);
      }
      assert.equal((await bench.poll(hosted))[0].state, "passed");
    },
  );

  test("a moved branch is never merged, and only own leftovers go", {}, async (bench, repo) => {
    const [hosted, staging] = [await bench.holder(), await bench.staging("Work")];
    await hosted.checks.start(staging, signal);
    await repo.report(staging.commit, "success");
    const outside = bench.change("Outside", "main");
    assert.equal(await bench.publish(hosted, staging), "stale");
    assert.equal(mainOf(repo), outside);

    const [abandoned, adopted] = [bench.change("Abandoned"), bench.change("Adopted")];
    const ref = (name: string): string => `refs/heads/agentq/main/${name}`;
    const kept = [ref("0".repeat(40)), ref(adopted), ref("notes")];
    const specs = [`${abandoned}:${ref(abandoned)}`, ...kept.map((to) => `${adopted}:${to}`)];
    git(bench.dir, "push", "-q", "origin", ...specs);
    await repo.openPull(`agentq/main/${adopted}`, "Mine");
    for (const run of await bench.poll(hosted)) await hosted.checks.cancel(run, signal);
    assert.deepEqual([await states(repo), stagedRefs(repo)], [["closed", "open"], kept.join("\n")]);
  });

  test("a pull request that somebody closed is opened again", {}, async (bench, repo) => {
    const [hosted, staging] = [await bench.holder(), await bench.staging("Work")];
    await hosted.checks.start(staging, signal);
    await repo.closePull((await repo.pulls())[0].number);
    await repo.report(staging.commit, "success");
    const [run] = await bench.poll(hosted);
    assert.equal(run.isAbandoned, true);
    await hosted.checks.start(staging, signal);
    assert.equal(await bench.publish(hosted, staging), "published");
    assert.deepEqual(await states(repo), ["closed", "merged"]);
  });

  test("open pull requests are listed with labels, and take comments", {}, async (bench, repo) => {
    const [{ pr }, closed] = [
      await bench.staging("Work", "topic"),
      await bench.staging("Old", "old"),
    ];
    await repo.closePull(closed.pr);
    await repo.label(pr, "land");
    const host = await connectHost(bench.caller, "main", repo.kind);
    const open = await host.openPulls(signal);
    assert.deepEqual(open.map(({ number, labels }) => [number, labels]), [[pr, ["land"]]]);
    await host.comment(pr, "Landed.", signal);
    assert.deepEqual(await repo.comments(pr), ["Landed."]);
  });

  const reviewed = { approvals: 1, method: "squash" };
  test("an approved pull request lands from its own branch", reviewed, async (bench, repo) => {
    bench.change("Outside", "main");
    const staging = await bench.staging("Work", "topic");
    const { ticket, candidate, commit, pr } = staging;
    const head = (): string => git(repo.dir, "rev-parse", "topic");
    await repo.report(candidate, "success");
    const early = await bench.holder();
    assert.match(reportOf(await early.admit(ticket, false, signal)), /needs 1 more approval/);
    const plain = (await bench.staging("Plain")).ticket;
    assert.match(reportOf(await early.admit(plain, false, signal)), /submit --pr/);

    await repo.review(pr, true);
    for (const _ of [1, 2]) await (await bench.holder()).checks.start(staging, signal);
    assert.equal(head(), commit);
    assert.equal((await pullRequestHead(bench.caller, bench.queue, pr)).candidate, candidate);
    const hosted = await bench.holder();
    assert.equal(await hosted.admit(ticket, true, signal), "alone");
    const [run] = await bench.poll(hosted);
    assert.deepEqual([run.commit, run.state], [commit, "pending"]);
    await hosted.checks.cancel(run, signal);
    assert.deepEqual([head(), stagedRefs(repo)], [candidate, ""]);

    await hosted.checks.start(staging, signal);
    await repo.report(commit, "success");
    assert.equal(await bench.publish(hosted, staging), "published");
    await hosted.recorded(ticket, staging.result, signal);
    await hosted.checks.cancel(run, signal);
    assert.deepEqual([mainOf(repo), head(), stagedRefs(repo)], [commit, commit, ""]);
    assert.deepEqual([await states(repo), bench.warnings], [["merged"], []]);
    for (const number of [pr, 999_999]) {
      const code = "pull-request-unusable";
      await assert.rejects(pullRequestHead(bench.caller, bench.queue, number), { code });
    }
  });

  test("a lost approval or a new head returns the ticket", reviewed, async (bench, repo) => {
    const staging = await bench.staging("Work", "topic");
    await repo.review(staging.pr, true);
    const [hosted, stale] = [await bench.holder(), await bench.holder()];
    assert.equal(await stale.admit(staging.ticket, false, signal), "alone");
    await hosted.checks.start(staging, signal);
    await repo.review(staging.pr, false);
    assert.match(reportOf(await hosted.admit(staging.ticket, true, signal)), /When it is approved/);

    const newer = bench.change("More", "topic", staging.candidate);
    await repo.review(staging.pr, true);
    await stale.checks.start(staging, signal);
    assert.match(reportOf(await stale.admit(staging.ticket, false, signal)), /has changed/);
    for (const run of await bench.poll(hosted)) await hosted.checks.cancel(run, signal);
    assert.deepEqual([git(repo.dir, "rev-parse", "topic"), stagedRefs(repo)], [newer, ""]);
    assert.deepEqual(await states(repo), ["open"]);
  });

  test(
    "a failed pull request gets its head back without approval",
    reviewed,
    async (bench, repo) => {
      bench.change("Outside", "main");
      const staging = await bench.staging("Work", "topic");
      const hosted = await bench.holder();
      await repo.review(staging.pr, true);
      await hosted.checks.start(staging, signal);
      await repo.review(staging.pr, false);
      await repo.report(staging.commit, "failure");
      const [run] = await bench.poll(hosted);
      assert.equal(run.state, "failed");
      await hosted.checks.cancel(run, signal);
      assert.deepEqual([git(repo.dir, "rev-parse", "topic"), stagedRefs(repo)], [
        staging.candidate,
        "",
      ]);
    },
  );

  const exempt = { approvals: 1, exempt: true };
  test("an exempt account needs no review, and doctor warns of it", exempt, async (bench, repo) => {
    const [hosted, staging] = [await bench.holder(), await bench.staging("Work")];
    assert.equal(await hosted.admit(staging.ticket, true, signal), null);
    await hosted.checks.start(staging, signal);
    await repo.report(staging.commit, "success");
    assert.equal(await bench.publish(hosted, staging), "published");

    const options = { branch: "main", tip: mainOf(repo), config: bench.config, push: false };
    const [reviews] = await hostChecks(bench.caller, options);
    assert.match(reviews.message, /bypass the required approvals/);
    const config = { ...bench.config, hosted: null };
    const [checks] = await hostChecks(bench.caller, { ...options, config });
    assert.match(checks.message, /requires checks on main \(\w+\), and landings bypass them/);
  });

  test("init names the services that report on pull requests", {}, async (bench, repo) => {
    const { candidate } = await bench.staging("Work", "topic");
    await repo.report(candidate, "success", "lint - pr");
    await repo.report(mainOf(repo), "success", "lint - push");
    const host = await connectHost(bench.caller, "main", repo.kind);
    assert.deepEqual(await servicesOnPulls(host, signal), { always: ["lint - pr"], uncertain: [] });
    assert.equal(await host.isProtected(signal), true);
  });

  test(
    "init and doctor read the rules, and an unsafe setting is named",
    {},
    async (bench, repo) => {
      const { check, warnings } = await hostedSettings(bench.caller);
      const checks = [repo.kind === "gitlab" ? "pipeline" : "ci"];
      assert.deepEqual([check, warnings], [{ host: repo.kind, checks }, []]);
      const config = { ...bench.config, hosted: check };
      const options = { branch: "main", tip: mainOf(repo), config, push: true };
      const found = await hostChecks(bench.caller, options);
      assert.deepEqual(found.map(({ status }) => status), ["ok", "ok"], JSON.stringify(found));
      const [, token] = await hostChecks({ ...bench.caller, remote: repo.readOnlyUrl }, options);
      assert.equal(token.status, "fail");
      assert.match(token.hint!, /Pull requests|api scope|write:repository/);
      assert.deepEqual(await states(repo), []);

      await repo.forbidFastForward();
      const message = /merge queue|Restrict updates|merge_method|allow_fast_forward_only_merge/;
      await assert.rejects(bench.holder(), { code: "host-settings", message });
    },
  );
}

/** It needs the log of a server in this process, which a scratch repository lacks. */
export function requestBudget(host: string, create: () => Promise<HostedRepository>): void {
  scenario(`${host}: a run takes at most 15 requests a minute`, async () => {
    const bench = await openBench(await create());
    const repo = bench.repository;
    try {
      await repo.protect();
      const [hosted, staging] = [await bench.holder(), await bench.staging("Work")];
      await hosted.checks.start(staging, signal);
      await repo.report(staging.commit, "pending");
      const before = apiRequests(repo).length;
      for (let second = 0; second <= 60; second++, bench.skip(1000)) {
        await hosted.checks.poll(signal);
      }
      const sent = apiRequests(repo).slice(before);
      // GitHub does not count a request whose answer is unchanged.
      const counted = sent.filter(({ headers }) =>
        repo.kind !== "github" || !headers["if-none-match"]
      );
      const counts = `${sent.length} requests, of which ${counted.length} count`;
      assert.ok(sent.length >= 6 && sent.length <= 35 && counted.length <= 15, counts);
    } finally {
      await bench.close();
    }
  });
}
