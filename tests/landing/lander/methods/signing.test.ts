/** Signing at publication, checked by git. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { copyFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { isAgentqError } from "../../../../src/errors.ts";
import { tempDir } from "../../../helpers/git.ts";
import { newBranch, signal } from "./branch.ts";

const keys = tempDir();
const KEY = join(keys, "the key");
execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", KEY]);
const PUBLIC_KEY = readFileSync(`${KEY}.pub`, "utf8").trim();
writeFileSync(join(keys, "signers"), `bot@example.com ${PUBLIC_KEY}\n`);
const SSH = { "gpg.format": "ssh", "user.signingKey": KEY };

function script(body: string): string {
  const path = join(tempDir(), "program");
  writeFileSync(path, `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  return path;
}

async function signedBranch(settings: object, gitConfig: Record<string, string> = SSH) {
  const branch = await newBranch({ sign: true, ...settings }, gitConfig);
  branch.git("config", "gpg.ssh.allowedSignersFile", join(keys, "signers"));
  const change = (name: string) =>
    branch.commit(branch.commit(branch.base, name, { [name]: "1" }), name, { [name]: "2" });
  return { branch, change };
}

for (const [method, count] of [["squash", 3], ["rebase", 6]] as const) {
  test(`${method}: every commit of a train is signed, and keeps its tree`, async () => {
    const { branch, change } = await signedBranch({ method });
    assert.equal(await branch.workspace.cannotPublish!(branch.tip, signal), null);
    const candidates = [..."abc"].map(change);
    const trees = [];
    for (const candidate of candidates) trees.push((await branch.add(candidate)).tree);
    const commits = await branch.publish();
    assert.deepEqual(commits.map((oid) => branch.git("rev-parse", `${oid}^{tree}`)), trees);
    assert.deepEqual(branch.log("%G?"), Array(count).fill("G"));

    await branch.land(branch.commit(candidates[1]!, "child", { b: "3" }));
    assert.equal(branch.file("b"), "3");
  });
}

test("merge: the merges are signed, and no commit of a submitter changes", async () => {
  const { branch, change } = await signedBranch({});
  // This candidate looks like a landing: a merge whose first parent is the tip.
  const side = change("a");
  const own = branch.git("commit-tree", "-p", branch.base, "-p", side, "-m", "m", `${side}^{tree}`);
  const [b, c] = [change("b"), change("c")];
  for (const candidate of [own, b, c]) await branch.add(candidate);
  const commits = await branch.publish();
  assert.equal(commits[0], own);
  assert.deepEqual(
    commits.slice(1).map((oid) => branch.git("show", "-s", "--format=%G? %P", oid)),
    [`G ${own} ${b}`, `G ${commits[1]} ${c}`],
  );
});

test("each ticket of a train follows the setting at its own tip", async () => {
  const { branch, change } = await signedBranch({ method: "squash" });
  await branch.add(branch.commit(branch.base, "off", { "agentq.json": '{"method":"squash"}' }));
  await branch.add(change("a"));
  await branch.publish();
  assert.deepEqual(branch.log("%G?"), ["G", "N"]);
});

test("a machine without a usable key says why, and only where signatures are required", async () => {
  const { branch } = await signedBranch({});
  const unsigned = branch.commit(branch.base, "off", { "agentq.json": "{}" });
  for (
    const [config, why] of [
      [{ "gpg.format": "ssh", "user.signingKey": "" }, /user\.signingKey is not set/],
      [{ ...SSH, "user.signingKey": join(keys, "absent") }, /absent.*No such file/],
      [{ ...SSH, "gpg.ssh.program": "no-such-signer" }, /no-such-signer.*not found/],
      [{ ...SSH, "gpg.ssh.program": "true" }, /did not return a signature/],
      [{ "gpg.format": "pem" }, /gpg\.format is "pem"/],
    ] as const
  ) {
    const workspace = await branch.machine(config);
    assert.match((await workspace.cannotPublish!(branch.base, signal))!, why);
    assert.equal(await workspace.cannotPublish!(unsigned, signal), null);
  }
});

test("a key that disappears stops the publication and is noticed", async () => {
  const key = join(tempDir(), "key");
  copyFileSync(KEY, key);
  const { branch, change } = await signedBranch({ method: "squash" }, {
    ...SSH,
    "user.signingKey": key,
  });
  assert.equal(await branch.workspace.cannotPublish!(branch.base, signal), null);
  await branch.add(change("a"));
  rmSync(key);
  await assert.rejects(branch.publish(), (error) => isAgentqError(error, "signing-failed"));
  assert.match((await branch.workspace.cannotPublish!(branch.base, signal))!, /cannot sign/);
});

test("a public key from gpg.ssh.defaultKeyCommand signs through an ssh agent", async () => {
  const { branch, change } = await signedBranch({ method: "squash" }, {
    "gpg.format": "ssh",
    "user.signingKey": "",
    "gpg.ssh.defaultKeyCommand": `echo 'key::${PUBLIC_KEY}'`,
    "gpg.ssh.program": script(
      `exec ssh-agent sh -c 'ssh-add -q "$0" && ssh-keygen "$@"' '${KEY}' "$@"`,
    ),
  });
  await branch.land(change("a"));
  assert.deepEqual(branch.log("%G?"), ["G"]);
});

test("OpenPGP signs with the key of the configured committer", async () => {
  const home = tempDir();
  const gpg = script(`exec gpg --homedir '${home}' "$@"`);
  try {
    const batch = ["--batch", "--passphrase", "", "--quick-gen-key"];
    execFileSync(gpg, [...batch, "Bot <bot@example.com>", "ed25519", "sign"], { stdio: "pipe" });
    const config = { "gpg.format": "openpgp", "gpg.program": gpg, "user.signingKey": "" };
    const committer = { name: "Bot", email: "bot@example.com" };
    const { branch, change } = await signedBranch({ method: "rebase", committer }, config);
    branch.git("config", "gpg.program", gpg);
    await branch.land(change("a"));
    assert.deepEqual(branch.log("%G? %GS"), Array(2).fill("G Bot <bot@example.com>"));

    const other = await branch.machine({ ...config, "user.signingKey": "nobody@example.com" });
    assert.match((await other.cannotPublish!(branch.tip, signal))!, /No secret key/);
  } finally {
    execFileSync("gpgconf", ["--homedir", home, "--kill", "all"]);
  }
});
