/** The redactor hides secret variables, passwords in URLs and token formats, and leaves other output alone. */
import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { chainCommit } from "../../../src/landing/queue/chain/chain-commit.ts";
import { splitBlocks } from "../../../src/landing/checks/runs/output.ts";
import { secretsIn } from "../../../src/secrets/known-secrets.ts";
import { redactorFor, withoutSecrets } from "../../../src/secrets/redactor.ts";
import { isSecretName } from "../../../src/secrets/variables.ts";
import { dummy, dummyKey, TOKENS } from "../../helpers/dummy-secrets.ts";

test("names that suggest a secret are told from names that describe one", () => {
  const secret =
    "GITHUB_TOKEN GH_ENTERPRISE_TOKEN OPENAI_API_KEY AWS_SECRET_ACCESS_KEY PGPASSWORD " +
    "MYSQL_PWD DB_PASS SSHPASS SLACK_WEBHOOK_URL SENTRY_DSN npm_config__authToken apiKey VAULT_SECRET_ID";
  const ordinary = "PWD OLDPWD PATH SSH_AUTH_SOCK GIT_ASKPASS GIT_AUTHOR_NAME GIT_CONFIG_KEY_0 " +
    "TOKENIZERS_PARALLELISM MAX_OUTPUT_TOKENS PASSWORD_STORE_DIR TOKEN_URL KEYBOARD SSH_PUBLIC_KEY";
  assert.deepEqual(secret.split(" ").filter((name) => !isSecretName(name)), []);
  assert.deepEqual(ordinary.split(" ").filter(isSecretName), []);
});

test("values of variables are hidden as programs print them", () => {
  const [token, password, code] = [dummy(20, 1), dummy(12, 2), dummy(12, 3)];
  const env = {
    SERVICE_TOKEN: `${token}\n`,
    DATABASE_URL: `postgres://app:${password}@db.invalid/app`,
    ADMIN_PASSWORD: "it's a dummy",
    VENDOR_CODE: code,
  };
  for (
    const [said, shown] of [
      [`+ curl -H 'X-Key: ${token}'`, "+ curl -H 'X-Key: …'"],
      [btoa(`user:${token}`), "…"],
      [`cannot reach ${env.DATABASE_URL}`, "cannot reach postgres://app:…@db.invalid/app"],
      [`wrong password ${password}`, "wrong password …"],
      [`+ login 'it'\\''s a dummy'`, "+ login '…'"],
      [`code ${code}`, "code …"],
    ]
  ) assert.equal(withoutSecrets(said, env, [], ["VENDOR_*"]), shown);
  assert.equal(withoutSecrets(code, env), code);
});

test("a secret is found at every position in every form of base64", () => {
  for (const secret of ["~?>~?>", "ü?>~?>?~", dummy(20, 1)]) {
    for (let offset = 40; offset < 60; offset++) {
      const bytes = Buffer.from(`${"x".repeat(offset)}${secret} and more`);
      const plain = bytes.toString("base64");
      const wrapped = plain.replace(/.{64}(?=\w)/g, "$&\r\n");
      for (
        const form of [plain, wrapped, bytes.toString("base64url"), plain.replaceAll("/", "\\/")]
      ) {
        assert.equal(redactorFor([secret])(form), "…", form);
      }
    }
  }
});

test("tokens are hidden although no variable holds them", () => {
  for (const token of Object.values(TOKENS)) {
    assert.equal(withoutSecrets(`a ${token} b ${token}`, {}), "a … b …");
    assert.equal(withoutSecrets(`\x1b[31m${token}\x1b[0m`, {}), "…");
    assert.equal(withoutSecrets(JSON.stringify(`a\n${token}`), {}), '"a\\n…"');
  }
  for (
    const [said, shown] of [
      [`AWS_SECRET_ACCESS_KEY=${dummy(40)} ok`, "AWS_SECRET_ACCESS_KEY=… ok"],
      [`redis://:${dummy(9)}@cache:6379/0`, "redis://…@cache:6379/0"],
      [`> Authorization: Bearer 1${dummy(30)}`, "> Authorization: Bearer …"],
      [`got ${["eyJ", "eyJ", ""].map((part) => part + dummy(20)).join(".")}`, "got …"],
    ]
  ) assert.equal(withoutSecrets(said, {}), shown);
});

test("ordinary output is unchanged", () => {
  const env = {
    POSTGRES_PASSWORD: "postgres",
    USE_AUTH: "true",
    GOOGLE_APPLICATION_CREDENTIALS: import.meta.dirname,
    HOME: "/home/someone",
  };
  const output = [
    `\x1b[32mok\x1b[0m postgres is true in ${import.meta.dirname} of /home/someone`,
    "GET http://localhost:3000/@scope/name?to=a@b.example 200",
    "git@host:team/app.git ssh://git@host:22/app.git https://USER:TOKEN@host",
    `commit ${"0123456789".repeat(4)} integrity sha512-${dummy(86)}==`,
    "Bearer authentication failed: token expired",
  ].join("\n");
  assert.equal(withoutSecrets(output, env), output);
});

test("no way of cutting a stream into chunks reveals a part of a secret", () => {
  const [value, key] = [dummy(24, 7), dummyKey()];
  const prefixed = key.replace(/^/gm, "12:00:01 ").replace(/$/gm, " |");
  const output = `start\n${value}\n${key}\nx ${TOKENS.github} y\n${prefixed}\nend\n`;
  const secrets = [...secretsIn({ API_KEY: value }, [])];
  const hide = redactorFor(secrets);
  fc.assert(
    fc.property(fc.array(fc.nat(output.length), { maxLength: 40 }), (cuts) => {
      let log = "";
      const blocks = splitBlocks(hide, secrets, (block) => log += hide(block));
      [...cuts.sort((a, b) => a - b), output.length].forEach((end, i) =>
        blocks.add(new TextEncoder().encode(output.slice(cuts[i - 1] ?? 0, end)), "stdout")
      );
      blocks.flush();
      assert.equal(log, hide(output));
      assert.doesNotMatch(log, /[A-Za-z0-9]{12}/);
      assert.match(log, /^start\n[^]*\nx … y\n[^]*\nend\n$/);
    }),
    { seed: 1 },
  );
});

test("an entry of the queue is published without secrets in its text, and keeps its other fields", async () => {
  const text = `failed with ${TOKENS.npm}`;
  const entry = (words) => ({
    kind: "lock",
    verify_cmd: "psql postgres://app:app@localhost",
    report: words,
    agentq: { warnings: [words], paused: { by: "me", reason: words }, refusals: { why: words } },
  });
  const { content } = await chainCommit([], entry(text), 0);
  const message = new TextDecoder().decode(content).split("\n\n")[1];
  assert.deepEqual(JSON.parse(message), entry("failed with …"));
});
