/** With real npm, the step that repeats the install scripts leaves what a fresh install would. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { planChecks } from "../../../src/landing/setup/init/plan.ts";
import { addDependency, findPrograms, npm } from "../../acceptance/projects.ts";
import { tempDir, write } from "../../helpers/git.ts";
import { projectOf } from "./project.ts";

test("a script that is added later leaves no old output, and packages are installed again only if it changed one", () => {
  const manifest = { name: "a", scripts: { test: "x" } };
  const plain = projectOf({ "package.json": JSON.stringify(manifest), "package-lock.json": "" });
  const { setup, verify: [repeat] } = planChecks(plain, { jobs: [], unread: [] }).settings;

  const dir = tempDir();
  const PATH = `${dirname(findPrograms("node").node)}:/usr/bin:/bin`;
  const env = { ...npm.env, PATH, HOME: tempDir() };
  const shell = (script: string) => execFileSync("sh", ["-c", script], { cwd: dir, env });
  const read = (path: string) => fs.readFileSync(join(dir, "node_modules", path), "utf8");
  const installedAt = () => fs.statSync(join(dir, "node_modules/one/package.json")).ctimeMs;
  function runWith(script: string): void {
    write(dir, "generate", script);
    shell(repeat.run);
  }
  write(
    dir,
    "package.json",
    JSON.stringify({ ...manifest, scripts: { postinstall: "sh generate" } }),
  );
  addDependency(dir, "one", "1", "--ignore-scripts");
  write(dir, "generate", "mkdir -p node_modules/.client; touch node_modules/.client/old");
  shell(setup.run);
  const [original, first] = [read("one/index.js"), installedAt()];

  runWith("mkdir node_modules/.client && touch node_modules/.client/new");
  assert.deepEqual(fs.readdirSync(join(dir, "node_modules/.client")), ["new"]);
  assert.equal(installedAt(), first);

  runWith("echo patched >> node_modules/one/index.js");
  assert.equal(read("one/index.js"), `${original}patched\n`);
  runWith("true");
  assert.equal(read("one/index.js"), original);
});
