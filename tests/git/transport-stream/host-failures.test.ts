/** Which failures of a host are retried. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { openOrigin } from "../../../src/git/transport/origin.ts";
import { failureLine } from "../../../src/git/transport/protocol/server-failure.ts";
import { tempDir } from "../../helpers/git.ts";
import { GITALY_DOWN } from "../../helpers/host-wordings.ts";

test("a host's own failure is told from a refusal and from a quotation", () => {
  const failures = [
    "GitLab: Internal API unreachable",
    "GitLab: Internal API error (502)",
    "Gitea: Internal Server Error",
    "error: Internal Server Connection Error",
    "error: Internal Server Error (no message for end users)",
    "Forgejo: Internal Server Error (no specific error)",
    "calling pre_receive endpoint: http post to gitlab api /pre_receive endpoint: Internal API unreachable",
    // Source: https://github.com/microsoft/vscode/issues/182679
    "fatal error in commit_refs",
    // Source of this label: gitlabhq/gitlab-shell, internal/sshd/session.go
    `ERROR: ${GITALY_DOWN}`,
    // The same error as gRPC prints it.
    `rpc error: code = Unavailable desc = ${GITALY_DOWN}`,
  ];
  for (const line of failures) assert.equal(failureLine(`error:\nremote: ${line}\n`), line);
  const others = [
    "Internal Server Error",
    "GitLab: Internal API error (403)",
    "GitLab: You are not allowed to push code to protected branches on this project.",
    "error: bad subject: Internal Server Error",
    "app.log:3: error: Internal Server Error",
    `app.log:4: ERROR: ${GITALY_DOWN}`,
  ];
  for (const line of others) assert.equal(failureLine(line), null);
});

/** An origin behind a stand-in for ssh, which fails the connections whose numbers match the shell pattern. */
async function flakyOrigin(pattern, words, status = 1) {
  const dir = tempDir();
  execFileSync("git", ["init", "-q", "--bare", join(dir, "o.git")]);
  const script = `#!/bin/sh
    for last; do :; done
    case $last in *-pack*) echo >>${dir}/count ;; *) exit 0 ;; esac
    case $(wc -l <${dir}/count) in ${pattern}) echo '${words}' >&2; exit ${status} ;; esac
    exec sh -c "$last"`;
  writeFileSync(join(dir, "ssh"), script, { mode: 0o755 });
  const env = { ...process.env, GIT_SSH_COMMAND: join(dir, "ssh") };
  const origin = await openOrigin(`ssh://127.0.0.1${dir}/o.git`, { env });
  opened.push(origin);
  return {
    read: () => origin.refs(["refs/heads/"]).then(() => "ok", ({ code }) => code),
    connections: () => readFileSync(join(dir, "count")).length,
  };
}

const opened = [];
after(() => opened.forEach((origin) => origin.close()));

const [DOWN, MISSING] = ["remote: ERROR: Internal API unreachable", "origin-not-found"];
const SITUATIONS = [
  ["a first denial is final", ["1", "no"], [MISSING], 1],
  ["a denial after a success is retried", ["2", "no"], ["ok", "ok"], 3],
  ["a lasting denial has three retries in all", ["[2-9]", "no"], ["ok", MISSING, MISSING], 6],
  [
    "a rejected key is final",
    ["2", "Permission denied (publickey).", 255],
    ["ok", "auth-required"],
    2,
  ],
  ["a host's failure is retried from the start", ["1", DOWN], ["ok"], 2],
  ["a lasting failure is no missing repository", ["*", DOWN], ["server-error"], 4],
  ["an outage of Gitaly is retried", ["1", `remote: ERROR: ${GITALY_DOWN}`], ["ok"], 2],
];

for (const [name, failure, results, connections] of SITUATIONS) {
  test(name, async () => {
    const origin = await flakyOrigin(...failure);
    for (const result of results) assert.equal(await origin.read(), result);
    assert.equal(origin.connections(), connections);
  });
}
