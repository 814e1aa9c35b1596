/** Unsupported or invalid settings of origins and remotes are reported. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { chmodSync, cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { git, tempDir } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { checkLaws } from "../harness/laws.ts";
import { allRefs, makeOrigin, setHook, tipOf } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { webServer } from "../harness/transports.ts";
import { makeHttpsOrigin } from "../harness/webserver.ts";

scenario("two pushurls are an error unless agentq.remote selects the origin", async () => {
  const origin = makeOrigin();
  const a = makeAgent(origin);
  const mirror = join(tempDir(), "mirror.git");
  cpSync(origin.dir, mirror, { recursive: true });
  for (const url of [origin.url, mirror]) {
    git(a.dir, "config", "--add", "remote.origin.pushurl", url);
  }
  const commit = agentCommit(a, { "a.txt": "a\n" });
  const before = tipOf(origin);
  for (const args of [["submit"], ["submit", "--offline"], ["status"]]) {
    const { error } = await runJson(a, args, 2);
    assert.equal(error.code, "config-invalid", args.join(" "));
    assert.match(error.message, /remote\.origin\.pushurl/);
  }
  const found = await run(a, ["doctor"]);
  assert.equal(found.status, 1);
  assert.match(found.stdout, /FAIL +origin: .*remote\.origin\.pushurl/);
  assert.equal(tipOf(origin), before);

  git(a.dir, "config", "agentq.remote", origin.url);
  assert.equal((await runJson(a, ["submit"])).landed, commit);
  assert.equal(git(mirror, "rev-parse", "HEAD"), before);
  checkLaws(origin);
});

scenario("a non-executable hook in the origin is ignored with a warning", async () => {
  const origin = makeOrigin();
  const a = makeAgent(origin);
  setHook(origin, "reference-transaction", "exit 1\n");
  const path = join(origin.dir, "hooks", "reference-transaction");
  agentCommit(a, { "a.txt": "a\n" });
  const refused = await runJson(a, ["submit"], 2);
  assert.equal(refused.error.code, "push-refused");
  chmodSync(path, 0o644);
  const landed = await run(a, ["submit", "--json"]);
  assert.equal(landed.status, 0, landed.stderr);
  assert.equal(landed.json.outcome, "landed");
  const told = landed.stderr.match(/not executable: reference-transaction/g) ?? [];
  assert.equal(told.length, 1, landed.stderr);
  assert.match((await run(a, ["doctor"])).stdout, /not executable: reference-transaction/);
  checkLaws(origin);
});

scenario("status and doctor name the setting of an unusable TLS file", async () => {
  const a = makeAgent(makeOrigin());
  const openssl = (...args: string[]) => {
    const made = spawnSync("openssl", args, { cwd: a.dir, encoding: "utf8" });
    assert.equal(made.status, 0, made.stderr);
  };
  for (const name of ["mine", "other"]) {
    openssl(
      ...["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=x"],
      ...["-keyout", `${name}.key`, "-out", `${name}.pem`],
    );
  }
  openssl("x509", "-in", "mine.pem", "-outform", "der", "-out", "ca.der");
  const at = (name: string) => join(a.dir, name);
  const url = "https://127.0.0.1:1/x.git";
  for (
    const [setting, env] of [
      ["GIT_SSL_CAINFO", { GIT_SSL_CAINFO: at("ca.der") }],
      ["GIT_SSL_KEY", { GIT_SSL_CERT: at("mine.pem"), GIT_SSL_KEY: at("other.key") }],
      ["GIT_SSL_CERT", { GIT_SSL_CERT: at("mine.pem") }],
    ] as [string, Record<string, string>][]
  ) {
    const { error } = await runJson(a, ["status", "--remote", url], 2, { env });
    assert.equal(error.code, "config-invalid", setting);
    assert.ok(error.message.startsWith(`${setting} names `), error.message);
    const found = await run(a, ["doctor", "--remote", url], { env });
    assert.match(found.stdout, new RegExp(`FAIL +origin: ${setting} names `));
  }
});

scenario(
  "receive.fsckObjects rejects a malformed commit unless receive.fsck.* allows it",
  async () => {
    const origin = makeOrigin();
    const a = makeAgent(origin);
    git(origin.dir, "config", "receive.fsckObjects", "true");
    const sound = agentCommit(a, { "a.txt": "a\n" });
    const text = git(a.dir, "cat-file", "commit", sound);
    const path = join(tempDir(), "commit");
    writeFileSync(path, text.replace(/(author .*) [+-]\d+\n/, "$1 +00\n") + "\n");
    const bad = git(a.dir, "hash-object", "-t", "commit", "-w", "--literally", path);
    const submit = ["submit", "--candidate", bad];
    const { error } = await runJson(a, submit, 2);
    assert.equal(error.code, "push-refused");
    assert.ok(error.message.includes(`commit ${bad} has`), error.message);
    assert.match(error.message, /\(badTimezone\)/);
    git(origin.dir, "config", "receive.fsck.badTimezone", "sometimes");
    const unsound = await runJson(a, submit, 2);
    assert.equal(unsound.error.code, "config-invalid");
    assert.match(unsound.error.message, /receive\.fsck\.badTimezone is "sometimes"/);
    git(origin.dir, "config", "receive.fsck.badTimezone", "warn");
    assert.equal((await runJson(a, submit)).landed, bad);
  },
);

scenario(
  "submit and doctor fail when uploadpack.hideRefs hides the queue",
  async () => {
    const origin = makeHttpsOrigin(await webServer());
    const a = makeAgent(origin);
    const before = allRefs(origin);
    git(origin.dir, "config", "uploadpack.hideRefs", "refs/weave");
    const found = await run(a, ["doctor"]);
    assert.equal(found.status, 1);
    assert.match(found.stdout, /FAIL +push: .*refs\/weave\/main\/lock: .*uploadpack\.hideRefs/);
    const commit = agentCommit(a, { "a.txt": "a\n" });
    const result = await run(a, ["submit", "--json"]);
    assert.equal(result.status, 2);
    assert.equal(result.json.error.code, "push-refused");
    assert.match(result.json.error.message, /refs\/weave\/main\/queue: .*uploadpack\.hideRefs/);
    assert.match(result.json.error.hint, /Nothing was changed\.$/);
    assert.equal(allRefs(origin), before);
    assert.doesNotMatch(result.stdout + result.stderr, /as ticket|put back/);

    git(origin.dir, "config", "--unset", "uploadpack.hideRefs");
    assert.equal((await runJson(a, ["submit"])).landed, commit);
    checkLaws(origin);
  },
);

scenario("GIT_NAMESPACE is a configuration error with an origin on disk", async () => {
  const origin = makeOrigin();
  const a = makeAgent(origin);
  const commit = agentCommit(a, { "a.txt": "a\n" });
  const before = allRefs(origin);
  a.env.GIT_NAMESPACE = "foo";
  for (const args of [["submit"], ["status"], ["land"]]) {
    const { error } = await runJson(a, args, 2);
    assert.equal(error.code, "config-invalid", args.join(" "));
    assert.match(error.message, /GIT_NAMESPACE/);
  }
  assert.match((await run(a, ["doctor"])).stdout, /FAIL +origin: GIT_NAMESPACE/);
  assert.equal(allRefs(origin), before);
  delete a.env.GIT_NAMESPACE;
  assert.equal((await runJson(a, ["submit"])).landed, commit);
  checkLaws(origin);
});
