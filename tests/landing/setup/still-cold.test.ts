import assert from "node:assert/strict";
import { test } from "node:test";
import { whatStaysCold } from "../../../src/landing/setup/init/still-cold.ts";

const setupOf = (run, inputs = ["lock"]) => ({ run, inputs });

test("a warm-up says what it has not prepared", () => {
  for (
    const [setup, check, hasRunChecks, expected] of [
      [null, "gradle test", false, /still cold: 'gradle test'.* run agentq warm --checks$/],
      [null, "gradle test", true, /^$/],
      [null, "npm ci && npm test", true, /^Every run installs again.*'npm ci'/],
      [setupOf("npm ci"), "npm run prepare && npm test", false, /^$/],
      [setupOf("npm ci"), "npm ci && npm test", false, /^Every run .* cache is warm\.$/],
      [setupOf("npm ci"), "cd web && npm ci", false, /^The checks install .*--checks$/],
      [setupOf("npm ci", ["**"]), "npm test", false, /each change installs again/],
      [setupOf("bundle install"), "(bundle check || bundle install)", false, /^$/],
    ]
  ) {
    assert.match(whatStaysCold({ setup, verify: [check] }, hasRunChecks).join("\n"), expected);
  }
  assert.deepEqual(whatStaysCold({ setup: null, verify: [] }, false), []);
});
