/** Mistakes in `unchecked` and `rerun` get a warning, and the usual settings get none. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { parseBranchConfig } from "../../../src/landing/settings/branch-config.ts";
import {
  changedPatternWarnings,
  patternWarnings,
} from "../../../src/landing/settings/unmatched-patterns.ts";
import { commit, git, makeRepo } from "../../helpers/git.ts";

const dir = makeRepo();
commit(dir, "Begin", {
  "agentq.json": "{}",
  "LICENSE": "",
  "docs/conf.py": "",
  "src/LICENSE": "",
  "src/README.md": "",
  "src/docs/render.js": "",
  "src/guides/a.md": "",
  "ci/some.sh": "pytest $AGENTQ_FAILED",
  "web/package.json": '{"scripts": {"some": "jest $AGENTQ_FAILED"}}',
});
const [{ objects }, tree] = [openRepository(dir), git(dir, "rev-parse", "HEAD^{tree}")];
const configOf = (settings) =>
  parseBranchConfig(Buffer.from(JSON.stringify({ requires: "0.13", verify: "a", ...settings })));
const rerun = (rerun) => ({ verify: [{ run: "a", rerun }] });

test("each mistake is named once, for the whole file and for the change that brings it", () => {
  for (
    const [settings, expected] of [
      [{ unchecked: ["*"] }, /covers every file/],
      [{ unchecked: ["/docs", "/src", "/ci", "/web", "LICENSE"] }, /covers every file/],
      [{ unchecked: ["docs/"] }, /checks for src\/docs\/render.js.*"\/docs\/"/],
      [{ unchecked: ["/dcos"] }, /match no file: "\/dcos"/],
      [{ unchecked: ["/docs"], setup: { run: "a" } }, /no effect.*"inputs"/],
      [rerun("cd ci && make test"), /does not seem to use \$AGENTQ_FAILED/],
    ]
  ) {
    const proposed = configOf(settings);
    const warnings = patternWarnings(objects, tree, proposed);
    assert.equal(warnings.length, 1, JSON.stringify(warnings));
    assert.match(warnings[0], expected);
    const since = (config) =>
      changedPatternWarnings(objects, tree, { config, proposed, paths: [] });
    assert.deepEqual([since(configOf({})), since(proposed)], [warnings, []]);
  }
});

test("the usual settings get no warning", () => {
  for (
    const settings of [
      { unchecked: ["/docs", "*.md", "LICENSE", "guides"], setup: { run: "a", inputs: ["b"] } },
      { unchecked: ["**/docs"] },
      { unchecked: ["docs", "!/src/docs"] },
      { setup: { run: "a" } },
      rerun("pytest $AGENTQ_FAILED"),
      rerun("sh ./ci/some.sh"),
      rerun("cd web && npm run some"),
    ]
  ) assert.deepEqual(patternWarnings(objects, tree, configOf(settings)), []);
});
