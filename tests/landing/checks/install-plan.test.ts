/** When a JavaScript install runs again, and what it keeps. No manager runs here. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { placeOf } from "../../../src/landing/checks/installs/family.ts";
import {
  describeInstall,
  inputsOf,
  preludeOf,
  prepareInstalls,
} from "../../../src/landing/checks/installs/plan.ts";
import { parseInstall } from "../../../src/landing/settings/install.ts";
import { tempDir, write } from "../../helpers/git.ts";

function checkout(files) {
  const top = join(tempDir(), "verify");
  for (const [path, content] of Object.entries(files)) {
    write(top, path, typeof content === "string" ? content : JSON.stringify(content));
  }
  return top;
}

function described(text, files) {
  const install = parseInstall(text);
  return describeInstall(install, [install], placeOf(checkout(files), Object.keys(files)));
}

const BUILDS = { scripts: { prepare: "tsc" } };

test("an install runs again only for the packages that it covers", () => {
  const member = { "package.json": {}, "apps/db/package.json": BUILDS };
  const submodule = { ".gitmodules": "[submodule]\n\tpath = apps/db\n" };
  for (
    const [text, files, why] of [
      ["npm ci", { "package.json": { scripts: { prepare: "husky", build: "tsc" } } }, null],
      ["npm ci", { "package.json": "{" }, null],
      ["yarn", { "package.json": { scripts: { prepare: "lefthook install" } } }, /script prepare/],
      ["pnpm i", { "package.yaml": "scripts: {prepare: tsc}" }, /script prepare/],
      ["npm ci", { "package.json": BUILDS }, /own scripts/],
      ["npm install a", { "package.json": BUILDS }, /script prepare/],
      ["yarn", { "package.json": BUILDS }, /script prepare/],
      ["npm ci", { "package.json": BUILDS, "binding.gyp": "" }, /script prepare/],
      [
        "npm ci",
        { "package.json": { ...BUILDS, dependencies: { a: "file:a" } } },
        /script prepare/,
      ],
      ["npm ci", { "package.json": { scripts: { prepare: "tsc", env: "a" } } }, /script prepare/],
      [
        "npm ci",
        { "package.json": { scripts: { prepare: "tsc", dependencies: "a" } } },
        /script prepare/,
      ],
      ["npm ci", { "package.json": `\ufeff${JSON.stringify(BUILDS)}` }, /own scripts/],
      ["npm ci --ignore-scripts", { "package.json": BUILDS }, null],
      ["npm ci", { "package.json": {}, "binding.gyp": "" }, /binding.gyp/],
      ["npm ci", { "package.json": { main: "./a.js", dependencies: { a: "^1" } } }, null],
      ["npm ci", { "package.json": { devDependencies: { a: "file:a.tgz" } } }, /file or folder/],
      ["yarn", { "package.json": { dependencies: { a: "./a" } } }, /file or folder/],
      ["pnpm i", { "package.json": {}, "pnpm-lock.yaml": "{type: directory}" }, /file or folder/],
      ["npm ci", member, null],
      ["npm ci", { ...member, "package.json": { workspaces: ["packages/*"] } }, null],
      ["npm ci", { ...member, "package.json": { workspaces: ["./apps/*/"] } }, /apps\/db/],
      ["npm ci", { ...member, "package.json": { workspaces: ["apps/db/**"] } }, /apps\/db/],
      ["npm ci", { ...member, "package.json": { workspaces: ["@(apps|b)/*"] } }, /apps\/db/],
      ["yarn", { ...member, "package.json": { workspaces: { packages: ["apps/*"] } } }, /apps/],
      ["pnpm i", { ...member, "pnpm-workspace.yaml": "packages: ['{apps,b}/*']" }, /apps/],
      ["deno install", { ...member, "deno.jsonc": '// A\n{"workspace": ["apps/db"]}' }, /apps/],
      ["cd web && npm ci", { "package.json": BUILDS, "web/package.json": {} }, null],
      ["cd web && npm ci", { "package.json": { ...BUILDS, workspaces: ["web"] } }, /prepare/],
      ["npm ci", { ...submodule, "package.json": {} }, null],
      ["npm ci", { ...submodule, "package.json": { workspaces: ["apps/*"] } }, /submodule/],
      ["cd apps/db && npm ci", submodule, /submodule/],
    ]
  ) {
    const [found, row] = [described(text, files).why, JSON.stringify([text, files])];
    if (why === null) assert.equal(found, null, row);
    else assert.match(found ?? "", why, row);
  }
});

test("a package's scripts get a fresh install if node_modules is a cache, or another install follows", () => {
  const [npm, uv] = ["npm ci", "uv sync"].map(parseInstall);
  const top = checkout({ "package.json": BUILDS });
  const why = (installs, cache) =>
    describeInstall(npm, installs, placeOf(top, ["package.json"], cache)).why;
  assert.match(why([uv, npm], ["node_modules/.cache"]), /own scripts/);
  assert.match(why([npm], ["node_modules"]), /script prepare/);
  assert.match(why([npm, uv], []), /script prepare/);
});

test("the inputs are the settings beside a manifest and what they name, but no sources", () => {
  const inputs = {
    ".yarnclean": "",
    "web/package.json": {
      ...{ main: "src/a.js", files: ["src/a.js"], scripts: { test: "node src/a.js" } },
      workspaces: ["lib"],
      resolutions: { a: "patch:a@1#./fixes/a" },
      pnpm: { patchedDependencies: { b: "fixes/b c" } },
    },
    "web/pnpm-workspace.yaml": "patchedDependencies:\n  d@1: fixes/d # not src/a.js",
    "web/.npmrc": "\ufeffpnpmfile=hooks.cjs\r\n",
    ...{ "web/fixes/a": "", "web/fixes/b c": "", "web/fixes/d": "", "web/hooks.cjs": "" },
    ...{ "web/package-lock.json": "", "web/lib/package.yaml": "", rc: "" },
  };
  const dotfiles = { "web/.prettierignore": "src/a.js", "web/src/.npmrc": "" };
  const files = { ...inputs, ...dotfiles, "web/src/a.js": "", "web/README.md": "" };
  const place = placeOf(checkout(files), Object.keys(files));
  const install = parseInstall("cd web && npm_config_userconfig=../rc pnpm install");
  assert.deepEqual(inputsOf(install, place), Object.keys(inputs));
});

test("a dependency's script runs again unless the install's reads show that it need not", () => {
  const [none, source] = [["package.json"], ["package.json", "a.js"]];
  const [edit, add] = [{ "a.js": "2" }, { "b.js": "" }];
  for (
    const [text, paths, isPartial, change, expected] of [
      ["npm ci", none, false, edit, /^$/],
      ["npm ci", none, false, add, /npm rebuild gen \|\|/],
      ["npm ci", none, true, edit, /npm rebuild gen \|\|/],
      ["npm ci", source, false, edit, /npm ci$/],
      ["npm ci", [], false, edit, /npm rebuild addon gen \|\|/],
      ["npm ci", none, false, { ".gitignore": "2" }, /^$/],
      ["npm ci", [...none, ".gitignore"], false, { ".gitignore": "2" }, /npm ci$/],
      ["npm ci", none, false, { ".editorconfig": "" }, /npm rebuild gen \|\|/],
      ["npm ci", none, false, { ".npmignore": "", "pyproject.toml": "" }, /npm rebuild gen \|\|/],
      ["npm ci", none, false, { ".npm-extension.mjs": "" }, /npm ci$/],
      ["npm ci --ignore-scripts", [], false, add, /^$/],
      ["A=b pnpm i", none, false, add, /A=b pnpm rebuild -r gen \|\|/],
      ["pnpm i", none, false, add, /config get ignore-scripts \| grep -qx true \|\| pnpm rebuild/],
      ["bun install", none, false, edit, /^$/],
      ["deno install", none, false, add, /^$/],
      ["bun install", none, false, add, /bun install/],
      ["bun install", [], false, edit, /bun install/],
    ]
  ) {
    const files = { "package.json": {}, "a.js": "1", ".gitignore": "" };
    const top = checkout(files);
    const run = (tracked, holds) => {
      const place = {
        ...placeOf(top, Object.keys(tracked)),
        untracked: () => ["node_modules"],
        watch: () => () => ({ paths, isPartial }),
      };
      const { steps, seal } = prepareInstalls(place, [parseInstall(text)], holds);
      const scripts = steps.map(({ script }) => script(new Map()));
      write(top, "node_modules/addon/package.json", "{}");
      write(top, "node_modules/addon/binding.gyp", "");
      write(top, "node_modules/gen/package.json", '{"scripts": {"postinstall": "a"}}');
      steps.forEach(({ finish }) => finish());
      seal(new Map());
      return scripts.join();
    };
    run(files, false);
    Object.entries(change).forEach(([path, content]) => write(top, path, content));
    const row = JSON.stringify([text, paths, isPartial, change]);
    assert.match(run({ ...files, ...change }, true), expected, row);
  }
});

test("Prisma's client is generated where the manager may skip that", () => {
  const files = {
    "package.json": { workspaces: ["db"] },
    "package-lock.json": "",
    "db/package.json": { devDependencies: { prisma: "6" } },
    "db/prisma/schema.prisma": 'generator client { provider = "prisma-client-js" }',
  };
  assert.match(described("yarn", files).first, /yarn && \(cd .\/db && yarn run prisma generate\)$/);
  assert.doesNotMatch(described("yarn --production", files).first, /prisma/);
  assert.doesNotMatch(described("npm ci", files).first, /prisma/);
});

test("a check finds the installed programs, unless it only calls a manager", () => {
  const installs = ["cd web && npm ci", "cd docs && npm ci"].map(parseInstall);
  assert.match(
    preludeOf("cd web && jest", installs),
    /PATH="\$PWD"\/web\/node_modules\/.bin:"\$PATH"/,
  );
  assert.match(preludeOf("jest", installs.slice(1)), /docs\/node_modules\/.bin/);
  assert.equal(preludeOf("jest", installs), "");
  assert.equal(preludeOf("cd web && npm test", installs), "");
});

const INDEX = "node_modules/dep/index.js";
const FIXTURE = "test/node_modules/fixture.js";

/** A checkout in which an install has just run. */
function installed(ownCache = []) {
  const files = { "package.json": { bin: "cli.js" }, "cli.js": "#!/bin/sh", [FIXTURE]: "" };
  const top = checkout(files);
  const roots = ["node_modules", "src/node_modules", "test/node_modules", "package-lock.json"];
  const at = (path) => join(top, path);
  const untracked = () => roots.filter((path) => fs.existsSync(at(path)));
  const plan = (holds) =>
    prepareInstalls(
      { ...placeOf(top, Object.keys(files), ownCache), untracked },
      [parseInstall("npm install")],
      holds,
    );
  const first = plan(false);
  write(top, INDEX, "1");
  write(top, "package-lock.json", "{}");
  fs.utimesSync(at(INDEX), 1000.25, 1000.25);
  fs.symlinkSync("dep", at("node_modules/link"));
  first.seal(new Map());
  return { top, at, installsAgain: () => plan(true).steps.length > 0 };
}

test("what a check has added is removed without an install, apart from the user's caches", () => {
  const { top, at, installsAgain } = installed(["node_modules/.cache/kept"]);
  const added = [
    "node_modules/.cache/a",
    "node_modules/dep/b",
    "src/node_modules/c",
    `${FIXTURE}x`,
  ];
  const kept = "node_modules/.cache/kept/d";
  [...added, kept].forEach((path) => write(top, path, ""));
  assert.equal(installsAgain(), false);
  const left = [...added, kept, INDEX, FIXTURE].filter((path) => fs.existsSync(at(path)));
  assert.deepEqual(left, [kept, INDEX, FIXTURE]);
});

test("any change of an installed file causes an install, but the times of an image do not", () => {
  const setTime = (path, seconds) => fs.utimesSync(path, seconds, seconds);
  const rows = {
    "an edit in the same second": [true, ({ at }) => setTime(at(INDEX), 1000.5)],
    "a deletion": [true, ({ at }) => fs.rmSync(at(INDEX))],
    "a mode": [true, ({ at }) => fs.chmodSync(at(INDEX), 0o755)],
    "a link": [true, ({ at }) => {
      fs.unlinkSync(at("node_modules/link"));
      fs.symlinkSync("bad", at("node_modules/link"));
    }],
    "the uncommitted lock file": [true, ({ top }) => write(top, "package-lock.json", "")],
    "a linked program": [true, ({ top }) => write(top, "cli.js", "#!/bin/bash")],
    "a damaged seal": [true, ({ top }) => fs.writeFileSync(`${top}.seal`, '{"npm":null}')],
    "whole seconds": [false, ({ at }) => setTime(at(INDEX), 1000)],
    "one time for all": [
      false,
      ({ top, at }) => [at(INDEX), `${top}.seal`].map((p) => setTime(p, 5)),
    ],
  };
  for (const [name, [expected, change]] of Object.entries(rows)) {
    const made = installed();
    change(made);
    assert.equal(made.installsAgain(), expected, name);
    assert.equal(fs.existsSync(made.at("node_modules")), !expected, name);
    assert.ok(fs.existsSync(made.at(FIXTURE)), name);
  }
});
