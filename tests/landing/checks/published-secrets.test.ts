/** Credentials from the environment and git config are redacted from published check output. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import fc from "fast-check";
import { firstWord } from "../../../src/git/transport/ssh/command.ts";
import { withoutSecrets } from "../../../src/secrets/redactor.ts";
import { git, makeRepo } from "../../helpers/git.ts";

test("proxy credentials are hidden in encoded and decoded form, and as a bare password", () => {
  const env = {
    https_proxy: "http://user:s3cr%40t%2Fword@proxy:3128",
    HTTP_PROXY: "me:pw@proxy",
    all_proxy: "socks5://only@proxy:1",
    no_proxy: "user:kept@here",
    OTHER: "http://user:stays@proxy",
    ftp_proxy: "",
  };
  for (
    const [said, shown] of [
      ["https_proxy=http://user:s3cr%40t%2Fword@proxy:3128", "https_proxy=http://…@proxy:3128"],
      ["password s3cr%40t%2Fword or s3cr@t/word.", "password … or …."],
      ["HTTP_PROXY=me:pw@proxy, pw and pw@x", "HTTP_PROXY=…@proxy, pw and …@x"],
      ["socks5://only@proxy:1", "socks5://…@proxy:1"],
      ["user:kept@here http://user:stays@proxy", "user:kept@here http://…@proxy"],
      ["user and only", "user and only"],
      ["", ""],
    ] as const
  ) assert.equal(withoutSecrets(said, env), shown);
  assert.equal(withoutSecrets("as it is", { http_proxy: "http://%zz:%@proxy" }), "as it is");
  assert.equal(
    withoutSecrets("http://proxy:1/", { http_proxy: "http://proxy:1/" }),
    "http://proxy:1/",
  );
});

test("credentials in the clone's configuration are hidden, user names of ssh are not", () => {
  const config = [
    { key: "remote.origin.url", value: "https://bob:s3cr%40t@host/o.git" },
    { key: "remote.up.pushurl", value: "https://ghp_token@host/o.git" },
    { key: "url.https://who:other1@host/.insteadof", value: "short:" },
    { key: "remote.s.url", value: "ssh://git:port@host/o.git" },
    { key: "http.https://host/.extraheader", value: "AUTHORIZATION: basic eC1hY2Nlc3M=" },
    { key: "http.extraheader", value: "Accept: nothing-secret" },
    { key: "http.proxy", value: "http://u:pw@proxy:1" },
    { key: "user.email", value: "a@b.example" },
    { key: "core.bare", value: null },
  ];
  for (
    const [said, shown] of [
      ["origin\thttps://bob:s3cr%40t@host/o.git (fetch)", "origin\thttps://…@host/o.git (fetch)"],
      ["password s3cr@t, ghp_token@host", "password …, …@host"],
      ["url.https://who:other1@host/.insteadof=short:", "url.https://…@host/.insteadof=short:"],
      ["ssh://git@host/o.git a@b.example", "ssh://git@host/o.git a@b.example"],
      ["extraheader=AUTHORIZATION: basic eC1hY2Nlc3M=", "extraheader=AUTHORIZATION: basic …"],
      ["Accept: nothing-secret, pw, pw@proxy", "Accept: nothing-secret, pw, …@proxy"],
      ["token my-token", "token …"],
      ["https://x:y0urs7@host/", "https://…@host/"],
    ] as const
  ) {
    const env = { AGENTQ_TOKEN: "my-token", AGENTQ_REMOTE: "https://x:y0urs7@host/" };
    assert.equal(withoutSecrets(said, env, config), shown);
  }
});

test("any proxy password is hidden, both inside its URL and alone", () => {
  fc.assert(fc.property(
    fc.string({ unit: "binary-ascii", minLength: 6 }).filter((word) => !"…@".includes(word)),
    fc.string(),
    fc.string(),
    (password, before, after) => {
      const written = encodeURIComponent(password);
      const url = `http://u:${written}@proxy`;
      const shown = withoutSecrets(`${before}${url} ${password}${after}`, { http_proxy: url });
      assert.ok(!shown.includes(`${written}@`), shown);
      assert.ok(!shown.includes(password), shown);
    },
  ));
});

test("secret-like settings are hidden as git lists them and as it stores them", () => {
  const dir = makeRepo();
  const config = Object.entries({
    "credential.helper": "!f(){ echo username=u; echo password=HIDDEN1; };f",
    "credential.https://host.helper": '!printf "password=%s\\n" HIDDEN2',
    "github.token": "HIDDEN3",
    "sendemail.smtppass": 'HIDDEN"4',
    "http.proxy": "me:HIDDEN5@proxy",
    "alias.up": "!deploy --token HIDDEN6",
    "credential.https://other.helper": "manager",
  }).map(([key, value]) => ({ key, value }));
  for (const { key, value } of config) git(dir, "config", key, value);
  const said = git(dir, "config", "-l") + readFileSync(`${dir}/.git/config`, "utf8") + "HIDDEN1";
  const shown = withoutSecrets(said, {}, config);
  assert.doesNotMatch(shown, /HIDDEN/);
  assert.match(shown, /helper=manager/);
});

test("a password in the ssh command is neither published nor taken for its program", () => {
  for (const value of ["sshpass -p S3cretPW ssh", "A='a b' SSHPASS=S3cretPW sshpass -e ssh"]) {
    assert.equal(withoutSecrets(value, { GIT_SSH_COMMAND: value }), "…");
    assert.equal(withoutSecrets(value, {}, [{ key: "core.sshcommand", value }]), "…");
    assert.equal(firstWord({ text: value, shell: true }), "sshpass");
  }
});

test("a secret is hidden where grep has coloured a part of it, and other colours stay", () => {
  const red = (text: string) => `\x1b[01;31m\x1b[K${text}\x1b[m\x1b[K`;
  const env = { AGENTQ_TOKEN: "ghp_s3cr3tPW1" };
  assert.equal(withoutSecrets(`token ${red("ghp_")}s3cr3tPW1`, env), "token …");
  assert.equal(withoutSecrets(`${red("failed")} ghp_s3cr3tPW1`, env), `${red("failed")} …`);
});
