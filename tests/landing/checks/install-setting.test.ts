/** How an entry of `install` is read, and which install checks a ticket that replaces it. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { test } from "node:test";
import { unqueuedTicket } from "../../../src/landing/lander/workspace/unqueued-ticket.ts";
import { parseBranchConfig } from "../../../src/landing/settings/branch-config.ts";
import { listChecks } from "../../../src/landing/settings/check-list.ts";
import { parseInstall } from "../../../src/landing/settings/install.ts";

const configOf = (settings) =>
  parseBranchConfig(Buffer.from(JSON.stringify({ requires: "0.17", verify: ["t"], ...settings })));

test("an entry is a folder, variables, and one call of a known manager", () => {
  for (
    const [text, manager, folder] of [
      ["npm ci", "npm", ""],
      [" npm  install --legacy-peer-deps ", "npm", ""],
      ["HUSKY=0 A='b c' pnpm i --filter 'app...'", "pnpm", ""],
      ["yarn", "yarn", ""],
      ["yarn --immutable", "yarn", ""],
      ["cd ./web/ && bun install", "bun", "web"],
      ["cd ./ && npm ci", "npm", ""],
      ["cd 'the app' && deno install", "deno", "the app"],
      ["cd a/../api&&uv sync --locked", "uv", "api"],
      ['python3 -m pip install "pip>=25.1"', "pip", ""],
      ["git submodule update --init", "submodules", ""],
    ]
  ) {
    const parsed = parseInstall(text);
    assert.deepEqual([parsed.manager, parsed.folder], [manager, folder], text);
  }
});

test("any other entry is invalid", () => {
  for (
    const [text, problem] of [
      ["", /one plain command/],
      ["npm ci && npm run build", /one plain command/],
      ["npm ci; true", /one plain command/],
      ["npm ci\nnpm test", /one plain command/],
      ["npm ci >log", /one plain command/],
      ["npm ci $FLAGS", /one plain command/],
      ['npm ci "`id`"', /one plain command/],
      ["npm ci 'open", /one plain command/],
      ["npm", /not an install/],
      ["A=1", /not an install/],
      ["npm install-test", /not an install/],
      ["yarn build", /not an install/],
      ["yarn --silent build", /not an install/],
      ["cd .. && npm ci", /leaves/],
      ["cd a/../.. && npm ci", /leaves/],
      ["cd /srv && npm ci", /leaves/],
      ["cd ~ && npm ci", /leaves/],
      ["npm install -g pnpm", /elsewhere with -g/],
      ["npm ci --prefix=web", /elsewhere with --prefix/],
    ]
  ) assert.match(parseInstall(text).problem ?? "", problem, text);
});

test("the entries imply caches and lock rules, after the user's own", () => {
  const own = { paths: ["/web/package-lock.json"], run: "make lock" };
  const install = ["cd web && npm ci", "cd docs && npm ci"];
  const { setup, cache, regenerate } = configOf({ install, cache: ["/out"], regenerate: [own] });
  assert.equal(setup.run, "(cd web && npm ci) && (cd docs && npm ci)");
  assert.ok(["node_modules", "/out"].every((pattern) => cache.includes(pattern)));
  assert.deepEqual(regenerate[0], own);
  assert.ok(regenerate.some(({ paths }) => paths[0] === "/docs/package-lock.json"));
  assert.throws(() => configOf({ install, setup: { run: "a" } }), /both/);
  assert.throws(() => configOf({ install, requires: "0.15" }), /needs "requires"/);
});

test("a ticket skips the old install only if it keeps every check and changes no code", () => {
  const ticket = unqueuedTicket("1".repeat(40), 1);
  const compared = { regenerate: [{ paths: ["/a"], run: "a", compare: true }] };
  for (const old of [{ install: "npm ci" }, { setup: { run: "npm ci", inputs: ["package*"] } }]) {
    for (
      const [before, after, paths, skips] of [
        [{}, {}, ["AGENTS.md"], true],
        [{}, {}, ["a.js"], false],
        [{}, { verify: ["lint", "t"] }, [], true],
        [{}, {}, ["package.json"], false],
        [{}, {}, ["package-lock.json"], false],
        [{}, {}, [".nvmrc"], false],
        [{}, {}, null, false],
        [{}, { verify: ["true || t"] }, [], false],
        [{}, { install: undefined }, [], false],
        [{ sandbox: ["/bin/env"] }, {}, [], false],
        [compared, {}, [], false],
      ]
    ) {
      const proposed = configOf({ install: "npm install", ...after });
      const changed = paths && ["agentq.json", ...paths];
      const checks = listChecks(ticket, configOf({ ...old, ...before }), proposed, changed);
      const usesOld = checks.some(({ setup }) => setup?.command === "npm ci");
      assert.equal(usesOld, !skips, JSON.stringify([old, before, after, paths]));
      assert.equal(checks.at(-1).by, "proposed");
    }
  }
});

test("install needs no requires", () =>
  assert.equal(configOf({ install: "npm ci", requires: undefined }).setup.run, "npm ci"));
