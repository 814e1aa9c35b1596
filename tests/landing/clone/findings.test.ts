/** What the guard finds in a commit. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { test } from "node:test";
import { serializeCommit } from "../../../src/git/objects/commit.ts";
import { hashObject } from "../../../src/git/objects/oid.ts";
import { serializeTree } from "../../../src/git/objects/tree.ts";
import { findingsIn } from "../../../src/landing/clone/guard/findings.ts";
import { guardedVariables } from "../../../src/secrets/placeholders.ts";
import { dummy, TOKENS } from "../../helpers/dummy-secrets.ts";

/** The findings of a commit that turns the files `before` into the files `after`. */
function found(after, before = {}): string[] {
  const stored = new Map();
  function write(type, data) {
    const oid = hashObject(type, data);
    stored.set(oid, { type, data, size: data.length });
    return oid;
  }
  function tree(files) {
    const entries = [...Map.groupBy(files, ([path]) => path.split("/")[0])].map(([path, group]) =>
      group[0][0] === path
        ? { path, mode: 0o100644, oid: write("blob", Buffer.from(group[0][1])) }
        : {
          path,
          mode: 0o40000,
          oid: tree(group.map(([at, text]) => [at.slice(path.length + 1), text])),
        }
    );
    return write("tree", serializeTree(entries));
  }
  const author = "Ada <ada@example.com> 1 +0000";
  const commit = (files, parents) =>
    write(
      "commit",
      serializeCommit({
        tree: tree(Object.entries(files)),
        parents,
        author,
        committer: author,
        message: "Work\n",
      }),
    );
  const read = (oid) => stored.get(oid);
  const objects = { has: (oid) => stored.has(oid), read, stat: read };
  const published = [commit(before, [])];
  const search = { objects, published, variables: new Map(), isAllowed: () => false };
  return findingsIn(commit(after, published), search)
    .map(({ path, line, kind }) => `${path}${line ? `:${line}` : ""}: ${kind}`);
}

const secret = dummy(24, 1);
const many = (count, pathOf) =>
  Object.fromEntries(Array.from({ length: count }, (_, i) => [pathOf(i), `${i}`]));

test("a backup is a finding only if its original is private", () => {
  const before = { ".gitignore": "local.py\n*.log\nout/\n", "kept.log": "0" };
  const added = (path) => found({ ...before, [path]: "1" }, before);
  for (
    const path of ["local.py~", "a/local.py.bak", "a/.local.py.swp", ".local.py.swo", "a.log.orig"]
  ) {
    assert.deepEqual(added(path), [`${path}: a backup of an ignored file`]);
  }
  for (const path of ["main.py~", "kept.log.bak", "out/a.orig", "~", "a/.bak"]) {
    assert.deepEqual(added(path), [], path);
  }
});

test("a placeholder is no password", () => {
  const url = (password) => ({ a: ["postgresql:", `app:${password}@db:5432/app`].join("//") });
  for (
    const text of [
      "[YOUR-PASSWORD]",
      "<db_password>",
      "%3Cdb_password%3E",
      "your_password_here",
      "mysecretpassword",
      "********",
    ]
  ) {
    assert.deepEqual(found(url(text)), [], text);
  }
  assert.deepEqual(found({ a: ["xoxb", "your-bot-token"].join("-") }), []);
  for (const text of [secret, "Summer-2024", "correct-horse-battery"]) {
    assert.deepEqual(found(url(text)), ["a:1: a password in a URL"], text);
  }
});

test("no random value is taken for a placeholder or a name", () => {
  for (let seed = 0; seed < 2000; seed++) {
    assert.equal(guardedVariables({ SERVICE_KEY: dummy(20, seed) }, []).size, 1, `seed ${seed}`);
  }
});

test("the key of an issue or a project is no secret, unless it is listed", () => {
  const env = {
    ISSUE_KEY: "SHOP-1234",
    SONAR_PROJECT_KEY: "acme_shop-frontend",
    DB_PASSWORD: "SHOP-2024",
    API_KEY: "blue-fox-42",
  };
  assert.deepEqual([...guardedVariables(env, []).values()], ["DB_PASSWORD", "API_KEY"]);
  assert.ok(guardedVariables(env, ["ISSUE_*"]).has("SHOP-1234"));
});

test("keys of Stripe and Google are found", () => {
  assert.deepEqual(found({ a: `${TOKENS.stripe}\n"${TOKENS.google}"\npk_live_${secret}` }), [
    "a:1: a credential for stripe",
    "a:2: a credential for google",
  ]);
});

test("a settings file counts by its content", () => {
  for (
    const [path, harmless, line] of [
      [".envrc", 'use flake\nexport API_TOKEN="$(pass show api)"', `export API_TOKEN='${secret}'`],
      ["prod.env", "ISSUE_KEY=SHOP-1234\nTLS_KEY=/etc/tls/key.pem", `API_TOKEN=${secret}`],
      [
        ".npmrc",
        "fund=false\n//r.invalid/:_authToken=${NPM_TOKEN}",
        `//r.invalid/:_authToken=${secret}`,
      ],
    ]
  ) {
    assert.deepEqual(found({ [path]: harmless }), []);
    for (const saved of [line, `\ufeff${line}\r\n`, Buffer.from(`\ufeff${line}\r\n`, "utf16le")]) {
      assert.deepEqual(found({ [path]: saved }), [`${path}: a credential file`]);
    }
    assert.match(
      found({ [path]: `${harmless}\n${line}` }, { [path]: harmless }).join(),
      /^[^,]+:3: [^,]+$/,
    );
  }
});

test("credentials.json among the sources counts by its content", () => {
  const path = "app/de/credentials.json";
  const texts = { password: "Passwort:", token: "API-Token", secret: "Geheimer Wert", key: "Clé" };
  assert.deepEqual(found({ [path]: JSON.stringify(texts) }), []);
  for (const content of [{ password: "hunter2" }, { production: secret }]) {
    assert.deepEqual(found({ [path]: JSON.stringify(content) }), [`${path}: a credential file`]);
  }
});

test("in a moved file, only a new secret counts", () => {
  const before = { "web/.env.production": "BASE=/web\n" };
  assert.deepEqual(found({ "app/.env.prod": "BASE=/app\n" }, before), []);
  assert.deepEqual(found({ "app/.env.prod": `BASE=/app\nTOKEN=${secret}` }, before), [
    "app/.env.prod:2: the value of TOKEN",
  ]);
  assert.deepEqual(found({ ".env": "OTHER=1\n" }, before), [".env: an environment file"]);
  assert.deepEqual(found({ ".env": "A=1\n" }, { ".env.example": "A=\n" }), [
    ".env: an environment file",
  ]);
});

test("a large file counts when it is new", () => {
  const large = Buffer.alloc(11 << 20);
  assert.deepEqual(found({ dump: large }), ["dump: a large file of 11.0 MiB"]);
  assert.deepEqual(found({ moved: large }, { dump: large }), []);
});

test("a token is found in binary and large files, also across two pieces, unless it was there", () => {
  const binary = `\0\x01${TOKENS.github}\0`;
  const kind = ["data: a credential for github"];
  assert.deepEqual(found({ data: binary }), kind);
  assert.deepEqual(found({ data: `${binary}more` }, { data: binary }), []);
  const large = Buffer.alloc(17 << 20, "line\n");
  large.write(` ${TOKENS.github} `, (2 << 20) - 10);
  assert.deepEqual(found({ data: large }, { data: "small" }), kind);
});

test("a key store counts by its name, and a public one does not", () => {
  const stores = { "release.p12": "\0a", "app/debug.keystore": "\0b", "truststore.jks": "\0c" };
  assert.deepEqual(found(stores), ["release.p12: a key store"]);
});

test("a flood is named without the sources beside it, and does not hide a token", () => {
  const built = many(1001, (i) => `app/out/${i % 7}/${i}`);
  assert.deepEqual(found({ ...built, "app/main.c": "c", "app/out/0/0": TOKENS.github }), [
    "app/out: 1001 new files",
    "app/out/0/0:1: a credential for github",
  ]);
  assert.deepEqual(found({ ...many(1001, (i) => `${i}.log`), "main.c": "c" }), [
    "*.log: 1001 new files",
  ]);
  assert.deepEqual(found(many(1000, (i) => `out/${i}`)), []);
  assert.deepEqual(found(built, many(1001, (i) => `old/${i}`)), []);
});

test("deleting over 100 files, or over 20 and most of the project, is a flood", () => {
  const lib = (count) => many(count, (i) => `lib/m${i}.js`);
  const rest = many(200, (i) => `src/s${i}`);
  assert.deepEqual(found(rest, { ...rest, ...lib(100) }), []);
  assert.deepEqual(found(rest, { ...rest, ...lib(101) }), ["lib: the deletion of 101 files"]);
  assert.deepEqual(found({ a: "" }, lib(20)), []);
  assert.deepEqual(found({ a: "" }, { ...lib(20), b: "b" }), [
    ".: the deletion of 21 files (b, lib)",
  ]);
});

test("a new file accounts for one moved file", () => {
  const before = many(120, (i) => `lib/m${i}/index.js`);
  assert.deepEqual(found(many(120, (i) => `src/renamed${i}`), before), []);
  const converted = Object.keys(before).map((path) => [path.replace(".js", ".ts"), "typed"]);
  assert.deepEqual(found(Object.fromEntries(converted), before), []);
  assert.deepEqual(found({ "index.js": "new" }, before), ["lib: the deletion of 119 files"]);
});
