/** Conflicts that are resolved without an agent: by name, or by a merge driver of the submitter's clone. */
import assert from "node:assert/strict";
import { initialSettings } from "../../../src/landing/setup/init/initial-settings.ts";
import { git } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { run, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { type MakeOrigin, overOne } from "../harness/transports.ts";
import { assertSound, cloned, committed, pushed } from "../working-copy/agents.ts";

const labels = (...keys: string[]) => ({
  "labels.json": `${JSON.stringify(Object.fromEntries(keys.map((key) => [key, key])), null, 2)}\n`,
});

async function bothAddAKey(settings: object, make: MakeOrigin = makeOrigin) {
  const origin = make({ files: { "agentq.json": JSON.stringify(settings), ...labels("open") } });
  const agent = await cloned(origin);
  pushed(origin, labels("open", "print"));
  await committed(agent, labels("open", "save"), "Add save");
  const keys = () => Object.keys(JSON.parse(git(origin.dir, "show", "main:labels.json")));
  return { origin, agent, keys };
}

for (const method of size(["squash", "rebase"], ["merge", "squash", "rebase"])) {
  overOne("https", `a lander merges by name and says so, with ${method}`, async (make) => {
    const { agent, keys } = await bothAddAKey({ mergeByName: true, verify: "true", method }, make);
    await committed(agent, { README: "Save\n" }, "Describe it");
    const { ticket, warnings } = await runJson(agent, ["submit"]);
    assert.deepEqual([ticket, keys()], [0, ["open", "print", "save"]]);
    assert.deepEqual(warnings, ["both sides' changes were kept by merging by name in labels.json"]);
    await committed(agent, { README: "Save it\n" });
    await runJson(agent, ["submit"]);
    assert.deepEqual(keys(), ["open", "print", "save"]);
  });
}

overOne(
  "https",
  "with the settings of init, two new sections land, and a sync agrees",
  async (make) => {
    const readme = (...names: string[]) => ({
      "README.md": `# Units\n${names.map((name) => `\n## ${name}\n\nAbout it.\n`).join("")}`,
    });
    const settings = initialSettings({ verify: [{ run: "true" }] }, null, false);
    const origin = make({ files: { "agentq.json": JSON.stringify(settings), ...readme("Time") } });
    const [first, second] = [await cloned(origin), await cloned(origin)];
    pushed(origin, readme("Time", "Speed"));
    await committed(first, readme("Time", "Mass"), "Describe mass");
    const { warnings } = await runJson(first, ["submit"]);
    assert.deepEqual(warnings, ["both sides' changes were kept by merging by name in README.md"]);
    await committed(second, readme("Time", "Area"), "Describe areas");
    await runJson(second, ["sync"]);
    await runJson(second, ["submit"]);
    assert.equal(
      git(origin.dir, "show", "main:README.md"),
      readme("Time", "Speed", "Mass", "Area")["README.md"].trimEnd(),
    );
  },
);

scenario("sync merges by name, and the gate accepts its merge", async () => {
  const { agent, keys } = await bothAddAKey({ mergeByName: true, verify: "true" });
  assert.match((await runJson(agent, ["sync"])).warnings[0], /by name in labels\.json/);
  assert.equal((await runJson(agent, ["submit"])).warnings, undefined);
  assert.deepEqual(keys(), ["open", "print", "save"]);
});

overOne(
  "https",
  "with the settings of init, two methods land, and two constants say why not",
  async (make) => {
    const cart = (member: string) => ({
      "Cart.java": `class Cart {\n  void clear() {}\n${member}}\n`,
    });
    const settings = initialSettings({ verify: [{ run: "true" }] }, null, false);
    const origin = make({ files: { "agentq.json": JSON.stringify(settings), ...cart("") } });
    const [first, second] = [await cloned(origin), await cloned(origin)];
    pushed(origin, cart("  int LATE = 4;\n"));
    await committed(first, cart("  void save() {}\n"), "Save carts");
    await runJson(first, ["submit"]);
    assert.match(
      git(origin.dir, "show", "main:Cart.java"),
      /void save\(\) \{\}\n {2}int LATE = 4;/,
    );
    await committed(second, cart("  int TORN = 4;\n"), "Add a code");
    const { stdout, stderr } = await run(second, ["submit"]);
    assert.match(stdout + stderr, /Cart\.java:3-\d+.*: both sides add a value here\n/);
    const { messages } = await runJson(
      second,
      ["merge-tree", "HEAD", "origin/main", "--by-name"],
      1,
    );
    assert.match(messages[0], /in ways that conflict: both sides add a value here\.$/);
  },
);

scenario("without the setting, or a check for the file, the conflict stays", async () => {
  for (
    const settings of [
      { verify: "true" },
      { mergeByName: true },
      { mergeByName: true, verify: [{ run: "true", paths: ["*.ts"] }] },
    ]
  ) {
    const { agent } = await bothAddAKey(settings);
    assert.deepEqual((await runJson(agent, ["submit"], 1)).files, ["labels.json"]);
  }
});

scenario("merge-tree merges by name only if it is asked to", async () => {
  const { agent } = await bothAddAKey({ mergeByName: true, verify: "true" });
  git(agent.dir, "fetch", "-q");
  await runJson(agent, ["merge-tree", "HEAD", "origin/main"], 1);
  const { tree } = await runJson(agent, ["merge-tree", "HEAD", "origin/main", "--by-name"]);
  const merged = labels("open", "print", "save")["labels.json"];
  assert.equal(`${git(agent.dir, "show", `${tree}:labels.json`)}\n`, merged);
});

async function withDriver(driver: string) {
  const origin = makeOrigin({ files: { ".gitattributes": "words merge=own\n", words: "apple\n" } });
  const agent = await cloned(origin);
  git(agent.dir, "config", "merge.own.driver", driver);
  pushed(origin, { words: "apple\npear\n" });
  await committed(agent, { words: "apple\nfig\n" });
  return { origin, agent };
}

scenario("submit finishes with the clone's merge driver", async () => {
  const { origin, agent } = await withDriver("sort -u -o %A %A %B");
  assert.equal((await runJson(agent, ["submit"])).ticket, 1);
  assert.equal(git(origin.dir, "show", "main:words"), "apple\nfig\npear");
  assertSound(agent);
});

scenario("the gate refuses what a merge driver drops", async () => {
  const { agent } = await withDriver("true");
  const { reason, report } = await runJson(agent, ["submit"], 1);
  assert.equal(reason, "a merge on the branch was refused");
  assert.match(report, /^-pear$/m);
});
