/** Which commands a program runs, given every form of check. night.test.ts starts this file in isolation. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { commit, git, write } from "../../helpers/git.ts";
import { clone, home, name, origin, runOf, setUp, shellStep } from "./machine.ts";
import { PROJECTS } from "./projects.ts";

const TOOLS = "bundle cargo cmake ctest dotnet go gradle make mvn npm pnpm python uv yarn".split(
  " ",
);
/** `init` takes such forms from a project's CI, and owners write them. */
const FURTHER_CHECKS = [
  "npm run lint && npm test",
  "(export 'MODE=a b' && pnpm run lint && pnpm run build)",
  "cd api && go test -race $(go list ./...)",
  "for p in a b; do\n  go vet ./$p\ndone",
  'npm run generate >/dev/null && test -z "$(git status --porcelain)" && make',
  "yarn mocha test/*.js",
];
const PARTS = ["npm run lint", "cd web && npm test -- a.js", "cargo test one 2>&1"];
const GIT = ["git status", "git diff HEAD", "git log -1"];
const REFUSED = [
  "npm publish",
  "make deploy",
  "npm test && npm publish",
  `cargo test >${home}/outside`,
  `git log --output=${home}/outside`,
  `git log -1 "--output" ${home}/outside`,
];

let commands: string[] = [];
const { shell, results } = await setUp(() => ({ steps: commands.map(shellStep) }));

const checks = new Set(FURTHER_CHECKS);
for (const [ecosystem, files] of Object.entries(PROJECTS)) {
  const folder = join(home, "projects", ecosystem);
  git(home, "init", "-q", "-b", "main", folder);
  commit(folder, "Start", files);
  await shell(`cd '${folder}'; git clone -q --bare . "$PWD.git"; git remote add origin "$PWD.git"
    git fetch -q; agentq init >/dev/null 2>&1`);
  const { verify } = JSON.parse(fs.readFileSync(join(folder, "agentq.json"), "utf8"));
  assert.ok(verify.length > 0, ecosystem);
  for (const check of verify) checks.add(check.run ?? check);
}

function publish(files: Record<string, string>): void {
  commit(clone, "Change the settings", files);
  git(origin, "fetch", "-q", clone, "+HEAD:main");
}
publish({
  "agentq.json": JSON.stringify({ verify: [...checks] }),
  ...Object.fromEntries(["api", "web", "build"].map((folder) => [`${folder}/keep`, ""])),
});
for (const tool of TOOLS) {
  write(home, `stubs/${tool}`, `#!/bin/sh\necho Ran ${tool}\n`);
  fs.chmodSync(join(home, "stubs", tool), 0o755);
}

/** Starts the program once, and returns the items of each mark. */
async function marksAfter(queue: string, tried: string[], words = "") {
  commands = tried;
  results.length = 0;
  const { stdout } = await shell(
    `agentq queue create ${queue} >&2; agentq queue enqueue ${queue} --id ${queue} Try >&2
    PATH=${home}/stubs:$PATH CLAUDE_BASH_MAINTAIN_PROJECT_WORKING_DIR=1 ${
      runOf(queue)
    } --json ${words}`,
    1,
  );
  assert.equal(results.length, tried.length);
  const { marks } = JSON.parse(stdout).jobs[0];
  return Object.fromEntries(marks.map(({ kind, items }) => [kind, items]));
}

const running = [...checks, ...PARTS];
const { denied, rules } = await marksAfter("all", [...running, ...GIT, ...REFUSED]);
assert.deepEqual(denied.map((call) => call.replace(/^\w+: /, "")), REFUSED);
for (const [index, command] of running.entries()) assert.match(results[index], /Ran /, command);
assert.ok(!fs.existsSync(join(home, "outside")));

// The printed rule allows its command, and no other.
assert.doesNotMatch(rules.join(), /npm test|cargo/);
const [, rule, path] = /^(.*) in .* of (\S+)$/.exec(rules[0]);
publish({
  [path]: name === "Claude Code" ? `{"permissions": {"allow": [${rule}]}}` : `rule = [${rule}]`,
});
assert.equal((await marksAfter("ruled", REFUSED.slice(0, 2))).denied.length, 1);
assert.match(results[0], /Ran npm/);

const everything = name === "Claude Code" ? "--permission-mode bypassPermissions" : "--yolo";
assert.deepEqual(await marksAfter("open", ["make deploy"], `-- ${everything}`), {});
assert.match(results[0], /Ran make/);
process.exit(0);
