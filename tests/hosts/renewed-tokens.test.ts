/** An open origin and the host's API go on with a token that is renewed meanwhile. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, test } from "node:test";
import { openRepository } from "../../src/git/repository/repository.ts";
import { openOrigin } from "../../src/git/transport/origin.ts";
import { resolveRemote } from "../../src/git/transport/remote.ts";
import { withLogin } from "../../src/landing/lander/hosts/login.ts";
import { openWire } from "../../src/landing/lander/hosts/wire.ts";
import { withoutSecrets } from "../../src/secrets/redactor.ts";
import { serveGit } from "../git/transport-http/server.ts";
import { git, makeRepo, tempDir, write } from "../helpers/git.ts";

const { signal } = new AbortController();
const root = tempDir();
git(root, "init", "-q", "--bare", "app.git");
const access = { basic: "" };
const [server, other] = [await serveGit(root, access), await serveGit(root)];
after(() => Promise.all([server.close(), other.close()]));
const urlWith = (login: string, { url } = server): string =>
  `${url.replace("//", `//${login}@`)}/app.git`;
const newLogin = (): string => access.basic = `x-access-token:${crypto.randomUUID()}`;

const SOURCES: Record<string, (dir: string, login: string) => void> = {
  "the URL": (dir, login) => git(dir, "remote", "set-url", "origin", urlWith(login)),
  "insteadOf": (dir, login) =>
    write(dir, ".git/rewrites", `[url "${urlWith(login)}"]\ninsteadOf = ${server.url}/app.git\n`),
  "http.extraHeader": (dir, login) =>
    git(dir, "config", "http.extraHeader", `Authorization: Basic ${btoa(login)}`),
  "the credentials file": (dir, login) =>
    write(dir, ".git-credentials", `${new URL("/", urlWith(login))}\n`),
};

async function open(prepare: (dir: string) => void, variables = {}) {
  const dir = makeRepo();
  git(dir, "remote", "add", "origin", `${server.url}/app.git`);
  git(dir, "config", "include.path", "rewrites");
  prepare(dir);
  const env = { HOME: dir, GIT_CONFIG_NOSYSTEM: "1", ...variables };
  const repository = openRepository(dir);
  const origin = await openOrigin("origin", { repository, env });
  const urlIn = (config) => resolveRemote(config, "origin").pushUrl;
  const options = { config: repository.config, env, base: dir, urlIn };
  const home = new URL(urlIn(repository.config));
  const wire = openWire(home, options);
  const send = withLogin(wire, "gitea", home, options);
  return {
    dir,
    origin,
    callApi: () => send({ method: "GET", url: `${server.url}/app.git/HEAD` }, signal),
    [Symbol.dispose]() {
      origin.close();
      wire.close();
    },
  };
}

for (const [source, save] of Object.entries(SOURCES)) {
  test(`a token that is renewed in ${source} is used and redacted`, async () => {
    using session = await open((dir) => save(dir, newLogin()));
    for (let hour = 0; hour < 3; hour++) {
      await session.origin.refs(["refs/"]);
      assert.equal((await session.callApi()).status, 200);
      assert.equal(withoutSecrets(access.basic, {}), "x-access-token:…");
      save(session.dir, newLogin());
    }
  });
}

test("simultaneous requests erase only the token that has expired", async () => {
  const save = SOURCES["the credentials file"];
  using session = await open((dir) => {
    git(dir, "config", "credential.helper", "store");
    save(dir, newLogin());
  });
  const read = () => session.origin.refs(["refs/"]);
  await read();
  save(session.dir, newLogin());
  await Promise.all([read(), read(), read()]);
  assert.ok(readFileSync(`${session.dir}/.git-credentials`, "utf8").includes(access.basic));
});

test("the token of a remote that has moved does not go to the old server", async () => {
  using session = await open((dir) => SOURCES["the URL"](dir, newLogin()));
  git(session.dir, "remote", "set-url", "origin", urlWith(newLogin(), other));
  await assert.rejects(session.origin.refs(["refs/"]), { code: "auth-required" });
  await assert.rejects(session.callApi(), { code: "auth-required" });
});

test("no token follows a redirect to another server after a 401", async () => {
  other.intercept = ({ url }, response) => {
    response.writeHead(302, { Location: server.url + url }).end();
    return true;
  };
  const url = urlWith(newLogin(), other);
  using session = await open((dir) => git(dir, "remote", "set-url", "origin", url), {
    AGENTQ_TOKEN: "own",
  });
  server.log.length = 0;
  await assert.rejects(session.origin.refs(["refs/"]), /not sent to other servers/);
  assert.deepEqual(server.log.map(({ headers }) => headers.authorization), [undefined]);
});
