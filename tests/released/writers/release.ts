/** The release that the command line names, and the project in which it writes its fixtures. */
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { commit, git } from "../../helpers/git.ts";
import { makePlace } from "../place.ts";

export const checkout = resolve(process.argv[2]);
export const binary = join(checkout, "dist/agentq");
const { version } = JSON.parse(readFileSync(join(checkout, "package.json"), "utf8"));
export const fixture = (name: string) => join(import.meta.dirname, "../fixtures", version, name);

/** An archive keeps the modes, times and empty directories that git would lose. */
export function archive(name: string, dir: string, ...paths: string[]): void {
  const options = ["--sort=name", "--numeric-owner", "--owner=0", "--group=0"];
  execFileSync("tar", ["-czf", fixture(`${name}.tar.gz`), ...options, "-C", dir, ...paths]);
}

/** An origin with one commit, and a clone that makes each change on top of that commit. */
export function landingPlace(files: Record<string, string> = {}, format = "sha1") {
  const place = makePlace(binary, 0);
  const clone = join(place.dir, "clone");
  const init = ["init", "-q", "--template=", "-b", "main", `--object-format=${format}`];
  git(place.dir, ...init, "--bare", "origin.git");
  git(place.dir, ...init, "clone");
  git(clone, "config", "core.logAllRefUpdates", "false");
  git(clone, "config", "user.name", "Ada");
  git(clone, "config", "user.email", "ada@example.com");
  git(clone, "remote", "add", "origin", "/mnt/origin.git");
  const first = commit(clone, "First", { "a.txt": "a\n", ...files });
  git(clone, "push", "-q", "../origin.git", "main");
  const agentq = (args: string[], status = 0) => place.run(args, { cwd: "clone", status });
  const submit = (files: Record<string, string>, flags: string[], status = 0) => {
    git(clone, "checkout", "-qf", "--detach", first);
    commit(clone, `Change ${Object.keys(files)}`, files);
    agentq(["submit", ...flags], status);
  };
  return { dir: place.dir, clone, first, agentq, submit, run: place.run };
}

/** Meanwhile, the origin rejects each push with an update that matches the pattern. */
export function whileRejecting(dir: string, pattern: string, body: () => void): void {
  mkdirSync(join(dir, "origin.git/hooks"));
  const hook = `#!/bin/sh\n! grep -q '${pattern}'\n`;
  writeFileSync(join(dir, "origin.git/hooks/pre-receive"), hook, { mode: 0o755 });
  body();
  rmSync(join(dir, "origin.git/hooks"), { recursive: true });
}

export const TASK_SETTINGS = {
  "agentq.json": '{"requires": "0.5", "verify": [{"run": "true"}], "method": "squash"}',
};

/** Fails unless the files below the directory have each text. */
export function assertStored(dir: string, ...texts: string[]): void {
  for (const text of texts) execFileSync("grep", ["-rqF", text, dir]);
}
