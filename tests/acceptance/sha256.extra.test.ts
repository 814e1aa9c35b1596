/** The story in SHA-256 repositories. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { git, withSha256 } from "../helpers/git.ts";
import { http, ssh } from "./origins.ts";
import { make } from "./projects.ts";
import { runStory } from "./story.ts";

const SETTINGS = [
  ["over HTTP, in git's clones", http, "clones", ["direct push", "failure"]],
  ["over ssh, without git", ssh, "without git", ["conflict"]],
] as const;

for (const [name, start, layout, quick] of SETTINGS) {
  test(`SHA-256 ${name}`, { timeout: 480_000 }, () =>
    withSha256(async () => {
      const origin = await start();
      await runStory({ project: make, origin: async () => origin, layout, quick }, ({ agents }) => {
        for (const { dir } of [origin, ...agents]) {
          assert.equal(git(dir, "rev-parse", "--show-object-format"), "sha256");
          git(dir, "fsck", "--strict");
        }
      });
    }));
}
