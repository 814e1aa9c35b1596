/** What `init --upgrade` makes of the settings that `init` of 0.15 and 0.16 wrote. No install runs here. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { parse } from "jsonc-parser";
import { parseBranchConfig } from "../../../src/landing/settings/branch-config.ts";
import { settingsText } from "../../../src/landing/setup/init/settings-text.ts";
import { upgradeInstalls } from "../../../src/landing/setup/init/upgrade/installs.ts";
import { scenario } from "../harness/scenario.ts";
import RELEASED from "./released-settings.json" with { type: "json" };

const textOf = (settings: object) => JSON.stringify({ ...settings, requires: "0.18" }, null, 2);
const upgraded = (settings: object) => parse(upgradeInstalls(textOf(settings)).text);

scenario("each released file is shortened once, and stays valid", () => {
  for (const [name, { before, after }] of Object.entries(RELEASED)) {
    const { text, replacesInstall } = upgradeInstalls(textOf(before));
    assert.equal(text, settingsText({ requires: "0.18", ...after }), name);
    assert.ok(replacesInstall && parseBranchConfig(Buffer.from(text)).setup!.installs, name);
    assert.deepEqual(upgradeInstalls(text), { text, notes: [] }, name);
  }
});

scenario("a team's checks, caches and rules stay", () => {
  const { before, after } = RELEASED["0.16 npm with a script"];
  const checks = [
    "npm install --no-save react@17 && npm test",
    `${before.setup.run} && npm run build`,
    { run: "lint", name: "Docs", paths: ["/docs"], rerun: "lint $AGENTQ_FAILED" },
    { host: "github", checks: ["ci"] },
  ];
  const rules = [
    { paths: ["/package-lock.json"], run: "make lock" },
    { ...before.regenerate[0], compare: true },
  ];
  assert.deepEqual(
    upgraded({
      ...before,
      cache: ["/build", ...before.cache, "/web/.venv"],
      verify: [...before.verify, ...checks],
      regenerate: [...rules, ...before.regenerate],
    }),
    {
      requires: "0.18",
      install: "npm ci",
      cache: ["/build", "/web/.venv"],
      verify: [...after.verify, ...checks],
      regenerate: rules,
    },
  );
});

scenario("a generated check stays if the team has added to it, or if it is the only one", () => {
  const { before } = RELEASED["0.16 bun"];
  const first = before.verify[0] as string;
  for (
    const verify of [[first.replace("; fi", " && lint; fi"), "a"], [`${first}; lint`], [first]]
  ) {
    assert.deepEqual(upgraded({ ...before, verify }).verify, verify);
  }
  assert.deepEqual(upgraded({ ...before, verify: [`${first} && lint`] }).verify, ["lint"]);
});

scenario("the one first check that the upgrade of 0.16 added goes too", () => {
  const { before, after } = RELEASED["0.16 several folders"];
  const builds = before.verify.length - after.verify.length;
  const run = before.verify.slice(0, builds).map((build) => `(${build})`).join(" && ");
  const verify = [{ run, paths: ["**"] }, ...before.verify.slice(builds)];
  assert.deepEqual(upgraded({ ...before, verify }).verify, after.verify);
});

scenario("every comment stays", () => {
  const file = (...lines: string[]) => lines.join("\r\n");
  const { text } = upgradeInstalls(file(
    "{ // Ours",
    '\t"requires": "0.18",',
    '\t"setup": { /* pinned, */ "run": "npm ci --include=dev", "cleanAfter": true }, // slow',
    '\t"cache": ["node_modules", "/out"],',
    '\t"verify": [',
    "\t\t// Builds, first",
    '\t\t"npm ci --include=dev",',
    '\t\t{ "run": "npm test" /* all */ },',
    "\t],",
    "\t// Locks",
    '\t"regenerate": [{ "paths": ["/package-lock.json"], // ours',
    '\t\t"run": "npm install --package-lock-only --ignore-scripts" }]',
    "}",
  ));
  assert.equal(
    text,
    file(
      "{ // Ours",
      '\t"requires": "0.18",',
      "\t/* pinned, */",
      '\t"install": "npm ci", // slow',
      '\t"cache": ["/out"],',
      '\t"verify": [',
      "\t\t// Builds, first",
      "\t\t/* all */",
      '\t\t"npm test",',
      "\t]",
      "\t// Locks",
      "\t// ours",
      "}",
    ),
  );
});

scenario("an edited setup stays, with a note that has the new line", () => {
  const { before } = RELEASED["0.16 Poetry without a lock file"];
  const { run, inputs } = before.setup;
  for (
    const [edit, obstacle] of [
      [{ setup: { run: `${run} && make data`, inputs } }, "make data"],
      [{ setup: { run: `${run} && (cd web && npx prisma generate)`, inputs } }, "(cd web"],
      [{ setup: { run, inputs: [...inputs, "/src"] } }, "/src"],
      [{ verify: ["cat .venv/own.txt"] }, "cat .venv"],
    ] as const
  ) {
    const old = textOf({ ...before, ...edit });
    const { text, notes, replacesInstall } = upgradeInstalls(old);
    assert.deepEqual([text, replacesInstall], [old, undefined]);
    assert.ok(notes[0]!.includes(`no place for "${obstacle}`), notes[0]);
    assert.ok(notes[0]!.endsWith('\n"install": "poetry install --extras test"'), notes[0]);
  }
});

scenario("a setup that no install can replace stays without a note", () => {
  for (const run of ["make deps", "npm ci || true", "uv sync --project api", "rm -rf .venv"]) {
    const text = textOf({ setup: { run }, verify: "a" });
    assert.deepEqual(upgradeInstalls(text), { text, notes: [] });
  }
});
