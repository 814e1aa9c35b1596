/** What excuses a loss excuses no more than it says. */
import { chmodSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { apart, merge, passes, refuses, step } from "./repo.ts";

test("a later chmod doesn't forgive a binary's lost content; new content does", () => {
  const dir = apart({ tool: "\0old" }, { tool: "\0hers" }, { h: "his\n" });
  merge(dir, ["-s", "ours"]);
  step(dir, (dir) => chmodSync(join(dir, "tool"), 0o755));
  refuses(dir, ["tool"]);
  step(dir, { tool: "\0built anew" });
  passes(dir);
});

test("brackets in a --drop are a name's where there is one, and else a class", () => {
  const dir = apart({}, { "app/[slug]/p.js": "one\n", "app/s/p.js": "two\n" }, { h: "his\n" });
  merge(dir, ["-s", "ours"]);
  for (const drop of ["app/[slug]/p.js", "app/[slug]/*", "app/[slug]"]) {
    refuses(dir, ["app/s/p.js"], /^/, [drop]);
  }
  refuses(dir, ["app/[slug]/p.js"], /^/, ["app/[rst]/*"]);
});
