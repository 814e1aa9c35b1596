/** Nothing that a check writes into an installation reaches the machine's stores. No manager runs here. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { placeOf } from "../../../src/landing/checks/installs/family.ts";
import { preludeOf, prepareInstalls } from "../../../src/landing/checks/installs/plan.ts";
import { parseInstall } from "../../../src/landing/settings/install.ts";
import { tempDir, write } from "../../helpers/git.ts";

function checkout(text) {
  const top = join(tempDir(), "verify");
  write(top, "package.json", "{}");
  const untracked = () => fs.existsSync(join(top, "node_modules")) ? ["node_modules"] : [];
  const installs = [parseInstall(text)];
  const plan = (holds) =>
    prepareInstalls({ ...placeOf(top, ["package.json"]), untracked }, installs, holds);
  return { top, installs, plan };
}

test("hard links become copies, also in an installation that is not kept", () => {
  for (
    const [text, folder, isKept] of [
      ["deno install", "node_modules", true],
      ["deno install --entrypoint a.js", "node_modules", false],
      ["uv sync --link-mode=hardlink", ".venv", false],
    ]
  ) {
    const { top, plan } = checkout(text);
    const [cached, installed] = [join(top, "../cached"), join(top, folder, "dep/tool")];
    const first = plan(false);
    fs.writeFileSync(cached, "original", { mode: 0o755 });
    fs.utimesSync(cached, 1000, 1000);
    fs.mkdirSync(join(top, folder, "dep"), { recursive: true });
    fs.linkSync(cached, installed);
    first.seal(new Map());
    const { mode, mtimeMs } = fs.statSync(installed);
    assert.deepEqual([mode, mtimeMs], [fs.statSync(cached).mode, 1_000_000], text);
    if (isKept) assert.deepEqual(plan(true).steps, [], text);
    fs.appendFileSync(installed, " and edited");
    assert.equal(fs.readFileSync(installed, "utf8"), "original and edited", text);
    assert.equal(fs.readFileSync(cached, "utf8"), "original", text);
  }
});

test("an install and its checks turn the shared store off, whatever the machine says", () => {
  for (
    const [manager, variable, off, flag] of [
      ["pnpm", "pnpm_config_enable_global_virtual_store", "false", /virtual-store=false.*-copy$/m],
      ["bun", "BUN_INSTALL_GLOBAL_STORE", "0", /--backend=copyfile$/m],
    ]
  ) {
    const { top, installs, plan } = checkout(`${manager} install`);
    const sh = (script) =>
      execFileSync("sh", ["-c", `${manager}() { echo "$${variable} $*"; }; ${script}`], {
        cwd: top,
        env: { PATH: process.env.PATH, [variable]: "1" },
        encoding: "utf8",
      });
    const call = sh(plan(false).steps[0].script(new Map()));
    assert.ok(call.startsWith(`${off} install `), call);
    assert.match(call, flag);
    assert.equal(sh(`${preludeOf(`${manager} test`, installs)}${manager} test`), `${off} test\n`);
  }
});
