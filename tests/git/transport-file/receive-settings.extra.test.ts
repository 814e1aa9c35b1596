/** Under `receive.denyCurrentBranch`, agentq must accept exactly the same pushes as git. */
import assert from "node:assert/strict";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { isAgentqError } from "../../../src/errors.ts";
import { openOrigin } from "../../../src/git/transport/origin.ts";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { commit, git, makeRepo, tempDir, tryGit } from "../../helpers/git.ts";
import { emptyCommits } from "./fixtures.ts";

/** Creates two equal origins. The result appends settings to both, then pushes by git and agentq. */
async function pair() {
  const work = makeRepo();
  commit(work, "first", { f: "1\n" });
  const origins = [tempDir(), tempDir()] as const;
  for (const at of origins) git(at, "clone", "-q", work, ".");
  const paths = origins.map((at) => join(at, git(at, "rev-parse", "--git-dir"), "config"));
  const plain = readFileSync(paths[0]!, "utf8");
  const { objects } = openRepository(work);
  const nextCommit = emptyCommits(work);
  return async (settings: string, ref: string) => {
    const [theirs, ours] = [nextCommit(), nextCommit()];
    for (const path of paths) {
      writeFileSync(path, plain);
      appendFileSync(path, `[gc]\n\tauto = 0\n${settings}`);
    }
    const real = tryGit(work, ["push", "-q", origins[0], `${theirs}:${ref}`]);
    let said = "won";
    try {
      const origin = await openOrigin(origins[1]);
      const old = (await origin.refs([ref])).refs.get(ref) ?? null;
      const outcome = await origin.push([{ ref, old, new: ours }], objects, {});
      if (outcome.status !== "won") said = `${outcome.status}: ${JSON.stringify(outcome)}`;
      origin.close();
    } catch (error) {
      if (!isAgentqError(error)) throw error;
      said = `${error.code}: ${error.message}`;
    }
    return { git: real.status === 0, stderr: real.stderr, said };
  };
}

/** A line of a config file; undefined is a key without `=`. */
function line(key: string, value: string | undefined): string {
  const [section, name] = key.split(".");
  return `[${section}]\n\t${name}${value === undefined ? "" : ` = "${value}"`}\n`;
}

test("receive.denyCurrentBranch is read as git reads it, without a value and with an empty one too", async () => {
  const push = await pair();
  for (const value of [undefined, "", "off", "0", "Ignore", "warn", "refuse", "on", "2", "bogus"]) {
    const { git, stderr, said } = await push(
      line("receive.denyCurrentBranch", value),
      "refs/heads/main",
    );
    assert.equal(said === "won", git, `${value}: ${said} / ${stderr}`);
  }
});
