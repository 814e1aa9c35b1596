/** The manual's commands work as shown, and its links lead somewhere. */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { drawTerminal, playLanding } from "../../../scripts/landing-picture.ts";
import { screenOf } from "../../../scripts/terminal.ts";
import {
  branchConfigSchema,
  parseBranchConfig,
} from "../../../src/landing/settings/branch-config.ts";
import { initialSettings } from "../../../src/landing/setup/init/initial-settings.ts";
import { commit, git, tempDir } from "../../helpers/git.ts";
import { binary } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";
import { matches, replay, stepsOf } from "./transcript.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const read = (path) => readFileSync(join(ROOT, path), "utf8");
const PAGES = [
  "README.md",
  "CHANGELOG.md",
  "CONTRIBUTING.md",
  ...readdirSync(join(ROOT, "docs"), { recursive: true }).filter((name) => name.endsWith(".md"))
    .map((name) => `docs/${name}`),
];

const DEMO = `\
An origin and three clones are in /tmp/agentq-demo-LVRrcb
Each agent tests its own change with agentq try.
  ada's "Rename greet() to welcome()" passes
  ben's "Lengthen the goodbye" passes
  cy's "Call greet() in the banner" passes
Each runs agentq submit, which tests the combination.
  ada's task 1 landed as babeeb6642bc
  ben's task 2 landed as b54695c4821f
  cy's task 3 did not land: verify command failed
cy runs agentq reopen 3, calls welcome() instead, and submits again.
  cy's task 3 landed as 6661645ede5f
All three tasks are on main. The broken combination never got there.`;

scenario("the demo tells its whole story", async () => {
  const step = { directory: "", command: "agentq demo", expected: DEMO.split("\n") };
  const directory = /\S+agentq-demo-\w+/g;
  await replay([step], tempDir(), { standIns: [[directory, DEMO.match(directory)[0]]] });
});

/** Plays the steps in a terminal, in a clone of a project without settings, and returns the origin. */
async function playReadme(steps) {
  const dir = tempDir();
  const origin = join(dir, "origin.git");
  git(dir, "init", "-q", "-b", "main", "seed");
  commit(join(dir, "seed"), "Start", {
    "Makefile": ".PHONY: test\ntest:\n\t@grep -q Hello greeting.txt && echo 1 test passed\n",
    "greeting.txt": "Hello\n",
  });
  git(dir, "clone", "-q", "--bare", "seed", origin);
  git(dir, "clone", "-q", origin, "app");
  const succeeds = { directory: "", command: "echo $?", expected: ["0"] };
  const env = { GIT_AUTHOR_NAME: "Ada", GIT_AUTHOR_EMAIL: "ada@example.com" };
  await replay(steps.flatMap((step) => [step, succeeds]), join(dir, "app"), {
    env,
    inTerminal: true,
  });
  return origin;
}

scenario(
  "the README's path sets up a project and lands a change, as a terminal shows it",
  async () => {
    const steps = stepsOf(read("README.md"));
    assert.ok(!steps.at(-1).expected.includes("..."));
    const origin = await playReadme(steps);
    assert.match(git(origin, "show", "main:agentq.json"), /make test/);
    assert.equal(git(origin, "show", "main:hello.txt"), "Hello");
  },
);

scenario("the README's submit lands without a set-up", async () => {
  const [, submit] = /`(agentq submit .*--verify-cmd .*?)`/.exec(read("README.md"));
  const command = `echo "Hello, Ada" > greeting.txt; ${submit}`;
  const origin = await playReadme([{ directory: "", command, expected: ["..."] }]);
  assert.equal(git(origin, "show", "main:greeting.txt"), "Hello, Ada");
});

scenario("the README's picture is what scripts/landing-picture.ts draws today", async () => {
  const withoutIds = (svg) => svg.replace(/\b[0-9a-f]{12}\b/g, "ID");
  const drawn = drawTerminal(await playLanding(binary(), { AGENTQ_TEST_PROC_STAT: "/dev/null" }));
  assert.equal(withoutIds(read("docs/landing.svg")), withoutIds(drawn));
});

test("a screen keeps no erased progress, and refuses a sequence that it does not know", () => {
  const block = "\r\x1b[J\x1b[?7l\r\ntask 1\r\ntask 2\x1b[?7h\r\x1b[2A";
  const output = `queued\r\n\r\x1b[Kbeing checked\r\x1b[K${block}\r\x1b[Jlanded\r\n`;
  assert.equal(screenOf(output), "queued\nlanded\n");
  assert.throws(() => screenOf("\x1b[31mred"), /unknown control sequence/);
});

scenario("the getting-started page works in an empty directory", async () => {
  const dir = tempDir();
  await replay(stepsOf(read("docs/guides/getting-started.md")), dir);
  const origin = join(dir, "origin.git");
  assert.equal(git(origin, "show", "main:greeting.txt"), "Hello, Ada and Ben");
  assert.equal(git(origin, "log", "--oneline", "-SBye", "main"), "", "the amended commit landed");
});

test("a transcript may differ only in ids, times and omitted lines", () => {
  const shown = ["...", "landed 0123456789ab in 0.2s"];
  assert.ok(matches(shown, "merging\nlanded ba9876543210 in 12s\n"));
  assert.ok(!matches(shown, "merging\nrefused ba9876543210 in 12s\n"));
  assert.ok(!matches(shown, "landed ba9876543210 in 12s\nwarning\n"));
  assert.ok(!matches([], "sh: agentq: not found\n"));
});

// Running them here would start this test again.
test("the README's set-up commands are the ones that CI runs", () => {
  const [, block] = /^```sh\n(\.\/[^]*?)\n```$/m.exec(read("README.md"));
  const [demo, suite] = block.split("\n").map((line) => line.replace(/ +#.*/, ""));
  assert.equal(demo, "./compile.sh && ./dist/agentq demo");
  assert.ok(statSync(join(ROOT, "compile.sh")).mode & 0o100);
  assert.match(read("compile.sh"), /^ *build dist\/agentq$/m);
  const { scripts } = JSON.parse(read("package.json"));
  assert.equal(scripts.build, "./compile.sh");
  assert.ok(existsSync(join(ROOT, scripts.test.split(" ").at(-1))));
  assert.deepEqual(
    suite.split(" && "),
    read(".ci/run").match(/(?<=^|^stage )npm \w+/gm).slice(0, 2),
  );
});

test("every setting of agentq.json has a valid example", () => {
  const examples = read("docs/reference/configuration.md").match(/(?<=^\| `)"[\w$]+": [^`]+/gm)
    .map((example) => JSON.parse(`{${example}}`));
  assert.deepEqual(
    examples.flatMap(Object.keys).sort(),
    Object.keys(branchConfigSchema.shape).sort(),
  );
  // A file has only one of these.
  for (const absent of ["setup", "install"]) {
    const file = JSON.stringify(Object.assign({}, ...examples, { [absent]: undefined }));
    assert.deepEqual(parseBranchConfig(new TextEncoder().encode(file)).warnings, []);
  }
});

test("every whole example of agentq.json is safe to copy, and every part fits into one", () => {
  const { requires } = initialSettings({ verify: [] }, null, false);
  const examples = PAGES.filter((page) => page !== "CHANGELOG.md").flatMap((page) =>
    [...read(page).matchAll(/^ *```jsonc?\n([^]*?)\n *```$/gm)].map(([, text]) => {
      const isWhole = !text.trimStart().startsWith('"');
      return { page, isWhole, shown: JSON.parse(isWhole ? text : `{${text}}`) };
    })
  ).filter(({ shown }) => Object.keys(shown).some((key) => key in branchConfigSchema.shape));
  assert.ok(examples.some(({ isWhole }) => isWhole));
  for (const { page, isWhole, shown } of examples) {
    assert.ok(isWhole || !("requires" in shown), page);
    const file = isWhole ? shown : { requires, verify: [{ run: "true" }], ...shown };
    const config = parseBranchConfig(new TextEncoder().encode(JSON.stringify(file)));
    assert.deepEqual(
      [page, config.requires, config.secrets.guard, config.warnings, config.unknown],
      [page, requires, "refuse", [], []],
    );
  }
});

test("the page about init shows the settings that it writes", () => {
  const [, shown] = /^```json\n([^]*?)\n```$/m.exec(read("docs/guides/setup.md"));
  assert.deepEqual(
    { ...JSON.parse(shown), verify: [] },
    initialSettings({ verify: [] }, null, false),
  );
});

const withoutCodeBlocks = (page) => read(page).replace(/^```[^]*?^```$/gm, "");

/** The anchors that GitHub gives to the headings of a page. */
const anchorsOf = (page) =>
  [...withoutCodeBlocks(page).matchAll(/^#+ (.*)/gm)]
    .map(([, title]) => title.toLowerCase().replace(/[^\w -]/g, "").replaceAll(" ", "-"));

function linksOf(page) {
  const text = withoutCodeBlocks(page).replace(/`[^`\n]*`/g, "");
  return [...text.matchAll(/\]\((?!https?:)([^)#]*)(?:#([^)]*))?\)/g)]
    .map(([, path, anchor]) => ({ file: path ? join(dirname(page), path) : page, anchor }));
}

test("every relative link and anchor resolves", () => {
  const broken = PAGES.flatMap((page) =>
    linksOf(page)
      .filter(({ file, anchor }) =>
        !existsSync(join(ROOT, file)) || anchor !== undefined && !anchorsOf(file).includes(anchor)
      )
      .map(({ file, anchor }) => `${page} links to ${file}${anchor ? `#${anchor}` : ""}`)
  );
  assert.deepEqual(broken, []);
});

test("every page can be reached from the README", () => {
  const reached = new Set(["README.md"]);
  for (const page of reached) {
    for (const { file } of linksOf(page)) if (PAGES.includes(file)) reached.add(file);
  }
  assert.deepEqual(PAGES.filter((page) => !reached.has(page)), []);
});

test("the index lists every page of the manual", () => {
  const listed = linksOf("docs/README.md").map(({ file }) => file);
  const missing = PAGES.filter((page) => page.startsWith("docs/") && !listed.includes(page));
  assert.deepEqual(missing, ["docs/README.md"]);
});

test("the files that the architecture page names exist", () => {
  const names = read("docs/architecture.md").match(/(?<=`)(?!@)[\w/-]+(\.ts|\/)(?=`)/g);
  const exists = (name) => ["", "src/landing"].some((base) => existsSync(join(ROOT, base, name)));
  assert.deepEqual(names.filter((name) => !exists(name)), []);
});
