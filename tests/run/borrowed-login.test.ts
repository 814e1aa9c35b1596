import assert from "node:assert/strict";
import { test } from "node:test";
import { LENDER_FILE } from "../../src/git/repository/borrowed-login.ts";
import { resolveRemote } from "../../src/git/transport/remote.ts";
import { repositoryOpener } from "../../src/landing/client/call/context.ts";
import { git, tempDir, write } from "../helpers/git.ts";

function repositoryOf(url: string): string {
  const dir = tempDir();
  git(dir, "init", "-q");
  git(dir, "remote", "add", "origin", url);
  return dir;
}

test("--repo finds the caller's login for a job's clone, but only for the same origin", () => {
  const caller = repositoryOf("https://ada:made-up@git.example.com/shop.git");
  git(caller, "config", "http.extraHeader", "X-Login: made-up");
  function loginFor(url: string) {
    const clone = repositoryOf(url);
    write(clone, `.git/${LENDER_FILE}`, `${caller}/.git`);
    const { config } = repositoryOpener(clone)()!;
    const headers = config.entries().filter(({ key }) => key.endsWith(".extraheader"));
    return [resolveRemote(config, "origin").pushUrl, ...headers.map(({ key }) => key)];
  }
  assert.deepEqual(loginFor("https://git.example.com/shop.git"), [
    "https://ada:made-up@git.example.com/shop.git",
    "http.https://git.example.com.extraheader",
  ]);
  assert.deepEqual(loginFor("https://example.org/shop.git"), ["https://example.org/shop.git"]);
});
