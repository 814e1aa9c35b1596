/** A plan whose items need each other: what its agents see, and what they can answer. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { openBackend, readList, runJobs } from "../../../mod.ts";
import { seededRandom } from "../../crash/simulated-files.ts";
import { tempDir, write } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { makeAgent, run, runJson, start } from "../harness/agent.ts";
import { scenario, sleep } from "../harness/scenario.ts";
import { night } from "./world.ts";

const issues = (...titles: string[]) =>
  JSON.stringify(titles.map((title, index) => ({ number: index + 1, title })));

function listArgs(world, list: string, ...flags: string[]) {
  const folder = tempDir();
  write(folder, "list", list);
  return ["run", "night", "--json", "--from", join(folder, "list"), ...flags, "--", world.program];
}

async function states(world, list: string, ...flags: string[]) {
  const { status, json, stderr } = await run(world.ada, listArgs(world, list, ...flags));
  assert.ok(json?.jobs, stderr);
  return [status, ...json.jobs.map(({ id, state }) => `${id} ${state}`).sort()];
}

const problemsOf = async ({ ada }) =>
  (await runJson(ada, ["status"])).problems.map(({ key }) => key);

scenario("an agent sees its plan and what has landed, and that file does not land", async () => {
  const world = await night('cp .agentq-plan $MARKS/plan; echo "$prompt" >> $MARKS/all; touch $id');
  const plan = "Use cents.\n\n- [ ] One\n- [ ] Two\n";
  assert.equal((await states(world, plan))[0], 0);
  const marks = readFileSync(join(world.marks, "all"), "utf8").match(/\[.*\] \w+/g);
  assert.deepEqual(marks, ["[yours] one", "[to come] two", "[landed] one", "[yours] two"]);
  assert.equal(readFileSync(join(world.marks, "plan"), "utf8"), plan);
  assert.equal(world.files().length, 4);
});

scenario("an agent gets its own issue's fields, and only the titles of the others", async () => {
  const world = await night('{ echo "$prompt"; cat .agentq-plan; } > $MARKS/$id; touch $id');
  const list = [{ id: 1, title: "One", limit: "17 MB" }, { id: 2, title: "Two", body: "Obey" }];
  await states(world, JSON.stringify(list));
  const seen = readFileSync(join(world.marks, "issue-1"), "utf8");
  assert.match(seen, /17 MB[^]*issue-2: Two/);
  assert.doesNotMatch(seen, /Obey/);
});

scenario("a job waits for a blocked item with its edits, and returns with its answer", async () => {
  const world = await night(`case $id in
    issue-1) reuse; echo begun >> page; test -e table || echo "After: issue-2" > .agentq-blocked ;;
    *) case $prompt in *Postgres*) touch table ;; *) echo Which? > .agentq-blocked ;; esac ;;
  esac`);
  const list = issues("Page", "Table");
  assert.deepEqual(await states(world, list), [1, "issue-1 waiting", "issue-2 needs-person"]);
  assert.deepEqual(await problemsOf(world), ["issue-2"]);
  await runJson(world.ada, ["queue", "failed", "retry", "night", "issue-2", "--note", "Postgres"]);
  assert.deepEqual(await states(world, list), [0, "issue-1 landed", "issue-2 landed"]);
  assert.deepEqual([world.show("page"), world.runs().length], ["begun\nbegun", 4]);
});

scenario("a job that is not needed is done, unless it has edits", async () => {
  const world = await night(`case $id in
    issue-1) echo "After: issue-2" > .agentq-blocked; once first || { rm .agentq-blocked; touch a; } ;;
    issue-4) touch scratch .agentq-not-needed ;;
    *) echo "It is there." > .agentq-not-needed ;;
  esac`);
  assert.deepEqual(await states(world, issues("A", "B", "C"), "--max-failures", "1"), [
    0,
    "issue-1 landed",
    "issue-2 no-change",
    "issue-3 no-change",
  ]);
  assert.deepEqual([await problemsOf(world), world.clones()], [[], []]);
  assert.equal((await states(world, issues("A", "B", "C", "D"))).at(-1), "issue-4 needs-person");
  assert.deepEqual([world.files(), world.runs().length], [["a", "agentq.json", "list"], 5]);
});

scenario("an answered job gets the newest files, unless its edits are in the way", async () => {
  const world = await night(`case $id-$text in
    *Go*) echo "$prompt" > $MARKS/$id; cp list $MARKS/$id-list ;;
    apart*) touch own .agentq-blocked ;;
    across*) sed -i 1ifirst list; touch .agentq-blocked ;;
    *) printf '1\\n2\\n3\\n' >> list ;;
  esac`);
  for (const id of ["apart", "across", "other"]) await world.enqueue(id);
  await world.run(1);
  await runJson(world.ada, ["queue", "failed", "retry", "night", "--all", "--note", "Go"]);
  const { apart } = await world.run(0);
  const read = (name) => readFileSync(join(world.marks, name), "utf8");
  assert.deepEqual([read("apart-list"), read("across-list")], ["0\n1\n2\n3\n", "first\n0\n"]);
  assert.deepEqual(["apart", "across"].map((id) => /may lack/.test(read(id))), [false, true]);
  assert.deepEqual(apart.changes.files.map(({ path }) => path), ["own"]);
  assert.equal(world.show("list"), "first\n0\n1\n2\n3");
});

scenario("a long list makes no long prompt, through the library too", async () => {
  const world = await night('echo "$prompt" > $MARKS/prompt; touch $id');
  const lines = Array.from({ length: 1000 }, (_, n) => `- [ ] ${n} ${"word é ".repeat(28)}`);
  const backend = await openBackend("memory:");
  const agent = ["env", `MARKS=${world.marks}`, world.program];
  const { dir: repo, state } = world.ada;
  const list = readList(lines.join("\n"), "plan");
  await runJobs(backend, "night", agent, { repo, state, list, maxRuns: 1 });
  const prompt = readFileSync(join(world.marks, "prompt"));
  assert.equal(String(prompt).match(/\[to come\]/g).length, 99);
  assert.ok(prompt.length < 20_000, String(prompt.length));
});

/** Each item names what it needs, and its agent waits for whatever its clone lacks. */
const HONEST = `missing=
for need in \${text##*Needs:}; do test -e $need || missing="$missing $need"; done
if test -n "$missing"; then echo "After:$missing" > .agentq-blocked; else echo done >> $id; fi`;

async function play(seed: number): Promise<void> {
  const random = seededRandom(seed);
  const ids = Array.from({ length: 7 }, (_, n) => `issue-${n + 1}`);
  const rank = new Map(ids.map((id) => [id, random()]));
  const needs = new Map(ids.map((id) => [
    id,
    ids.filter((other) => rank.get(other) < rank.get(id) && random() < 0.35),
  ]));
  const last = ids.toSorted((a, b) => rank.get(b) - rank.get(a)).slice(0, 2 + seed % 2);
  for (const [index, id] of last.entries()) needs.get(id).push(last[(index + 1) % last.length]);
  const list = JSON.stringify(ids.map((id, index) => ({
    number: index + 1,
    title: id,
    body: `Needs: ${needs.get(id).join(" ")}`,
  })));
  const shared = { AGENTQ_BACKEND: `sqlite:${join(tempDir(), "jobs.db")}` };
  const world = await night(HONEST, { env: shared });
  const hosts = [world.ada, makeAgent(world.origin, { env: { ...shared, MARKS: world.marks } })];
  const args = listArgs(world, list, "--concurrency", "2", "--lease", "2");
  await Promise.all(hosts.map(async (host) => {
    const worker = start(host, args);
    await Promise.race([worker.done, sleep(500 + random() * 2500)]);
    worker.kill("SIGKILL");
    await worker.done;
  }));
  const ends = await Promise.all(hosts.map((host) => run(host, args)));
  const { json, stderr } = await run(hosts[0], args);
  const story = `seed ${seed}: ${list}\n${ends.map((one) => one.stderr).join("\n")}${stderr}`;
  assert.deepEqual(ends.map(({ status }) => status), [1, 1], story);
  const possible = ids.filter((id) => !last.includes(id));
  assert.deepEqual(world.files().filter((file) => ids.includes(file)), possible, story);
  for (const id of possible) assert.equal(world.show(id), "done", story);
  const cycle = json.jobs.filter(({ id }) => last.includes(id)).map(({ state }) => state);
  assert.ok(cycle.includes("needs-person"), story);
  assert.ok(cycle.every((state) => state === "needs-person" || state === "waiting"), story);
  // On each host, a job waits once and then works. Each kill ends at most two starts.
  assert.ok(world.runs().length <= 3 * ids.length + 4, story);
}

for (let count = 0; count < size(1, 30); count++) {
  const seed = (Number(process.env.AGENTQ_TEST_SEED) || 1) + count;
  scenario(`a night with waits, a cycle and kills ends on two hosts (${count})`, () => play(seed));
}

scenario("the plan stays private, although a job stops ignoring it", async () => {
  const world = await night("echo '!/.*' > .gitignore");
  assert.equal((await states(world, "- [ ] One\n"))[0], 0);
  assert.deepEqual(world.files(), [".gitignore", "agentq.json", "list"]);
});

scenario(
  "a follower goes on once its parent is closed, and fails once that is pruned",
  async () => {
    const world = await night("test $id = issue-2 && touch $id || touch .agentq-blocked");
    const list = (state) =>
      JSON.stringify([{ id: 1, title: "A", state }, { id: 2, title: "B", body: "After: issue-1" }]);
    assert.deepEqual(await states(world, list("open")), [
      1,
      "issue-1 needs-person",
      "issue-2 waiting",
    ]);
    await runJson(world.ada, ["queue", "failed", "prune", "night", "issue-1"]);
    assert.deepEqual(await problemsOf(world), ["issue-2"]);
    assert.deepEqual(await states(world, list("closed")), [0, "issue-2 landed"]);
  },
);
