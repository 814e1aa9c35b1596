/** Each recipe stays small enough to read before it is copied. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { join } from "node:path";
import { scenario } from "../harness/scenario.ts";
import { folderOf, pageOf, RECIPES } from "./project.ts";

for (const recipe of RECIPES) {
  scenario(`${recipe} has a short, clean script and a short page whose links resolve`, () => {
    const script = join(folderOf(recipe), `${recipe}.sh`);
    const { status, stdout } = spawnSync("shellcheck", [script], { encoding: "utf8" });
    assert.equal(status, 0, stdout);
    assert.ok(fs.readFileSync(script, "utf8").trimEnd().split("\n").length < 100);
    assert.ok(pageOf(recipe).trim().split(/\s+/).length < 400);
    for (const [, path, anchor] of pageOf(recipe).matchAll(/\]\(([^)#]+)(?:#([^)]+))?\)/g)) {
      const target = fs.readFileSync(join(folderOf(recipe), path), "utf8");
      if (anchor) assert.match(target, new RegExp(`^#+ ${anchor.replaceAll("-", ".")}$`, "im"));
    }
  });
}
