/** Which token goes to which server, for git's requests and for the API. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { openRepository } from "../../src/git/repository/repository.ts";
import { hostTokens } from "../../src/git/transport/http/host-tokens.ts";
import { openOrigin } from "../../src/git/transport/origin.ts";
import { withLogin } from "../../src/landing/lander/hosts/login.ts";
import { openWire } from "../../src/landing/lander/hosts/wire.ts";
import { serveGit } from "../git/transport-http/server.ts";
import { git, makeRepo, tempDir } from "../helpers/git.ts";

const { signal } = new AbortController();
const root = tempDir();
git(root, "init", "-q", "--bare", "app.git");
const server = await serveGit(root, { basic: "x-access-token:right" });
after(() => server.close());
server.intercept = ({ url, headers }, response) => {
  if (!url.startsWith("/api")) return false;
  response.writeHead(headers.authorization === "Bearer right" ? 200 : 401).end("{}");
  return true;
};
const host = new URL(server.url).host;
const header = (token: string) => `AUTHORIZATION: Basic ${btoa(`x-access-token:${token}`)}`;

/** A directory with a gh that is logged in to one host. Like the real one, it prefers the variables. */
function ghFor(host: string, token: string): string {
  const dir = tempDir();
  const script = `[ "$1 $2 $3" = "auth token --hostname" ] || exit 2
[ -z "$GH_ENTERPRISE_TOKEN" ] || { echo "$GH_ENTERPRISE_TOKEN"; exit; }
[ "$4" = '${host}' ] && echo '${token}'`;
  writeFileSync(join(dir, "gh"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return dir;
}

test("each token is offered only for its own host", async () => {
  const all = {
    PATH: ghFor("logged-in.test", "stored"),
    GH_TOKEN: "gh\n",
    GITHUB_TOKEN: "github",
    GH_ENTERPRISE_TOKEN: "enterprise",
    GITLAB_TOKEN: "gitlab",
  };
  const cases: [url: string, env: object, tokens: string[]][] = [
    ["https://github.com", {}, ["gh", "github"]],
    ["https://acme.ghe.com", {}, ["gh", "github"]],
    ["https://github.com", { GH_TOKEN: "two\r\nlines", GITHUB_TOKEN: "" }, []],
    ["https://github.com", { GH_HOST: "github.com" }, ["gh", "github"]],
    ["http://github.com", {}, []],
    ["https://github.com:8443", {}, []],
    ["https://github.com.other.test", {}, []],
    ["https://notghe.com", {}, []],
    ["https://work.test", {}, []],
    ["https://work.test", { GH_HOST: "Work.test" }, ["enterprise"]],
    ["https://other.test", { GH_HOST: "work.test" }, []],
    ["https://gitlab.com", {}, ["gitlab"]],
    ["https://gitlab.com", { GITLAB_HOST: "work.test" }, []],
    ["https://work.test", { GITLAB_HOST: "https://work.test/" }, ["gitlab"]],
    ["https://logged-in.test", {}, ["stored"]],
    ["http://logged-in.test", {}, []],
  ];
  for (const [url, env, expected] of cases) {
    const found = await Array.fromAsync(
      hostTokens(new URL(url), { env: { ...all, ...env }, base: root }),
    );
    assert.deepEqual(found.map(({ password }) => password), expected, url + JSON.stringify(env));
  }
});

/** The tokens that git's requests and the API's carried, in order, and the warnings. */
async function tokensSent(env: object, settings: Record<string, string> = {}, login = "") {
  const dir = makeRepo();
  for (const [key, value] of Object.entries(settings)) git(dir, "config", key, value);
  const repository = openRepository(dir, { env: {} });
  const url = new URL(`http://${login}${host}/app.git`);
  const options = { config: repository.config, env: { HOME: dir, ...env }, base: dir };
  const sent = () => [
    ...new Set(
      server.log.splice(0).flatMap(({ headers: { authorization } }) => {
        const [scheme, value] = authorization?.split(" ") ?? [];
        return scheme === "Bearer" ? value : value ? atob(value).split(":")[1] : [];
      }),
    ),
  ];
  const origin = await openOrigin(url.href, { repository, env: options.env });
  await origin.refs(["refs/"]).finally(origin.close);
  const [byGit, wire, warnings] = [sent(), openWire(url, options), [] as string[]];
  const send = withLogin(wire, "github", url, options, (text) => warnings.push(text));
  await send({ method: "GET", url: `${server.url}/api` }, signal).finally(wire.close);
  return { byGit, byApi: sent(), warnings };
}

const only = (...tokens: string[]) => ({ byGit: tokens, byApi: tokens, warnings: [] });

test("AGENTQ_TOKEN goes before the token that a CI job leaves in its checkout", async () => {
  const env = { AGENTQ_TOKEN: "right", GH_HOST: host, GH_ENTERPRISE_TOKEN: "other" };
  assert.deepEqual(await tokensSent(env, { "http.extraHeader": header("job") }), only("right"));
  assert.deepEqual(await tokensSent(env, {}, "gitlab-ci-token:job@"), only("right"));
});

test("a configured header is used, with a warning, if AGENTQ_TOKEN is rejected", async () => {
  const env = { AGENTQ_TOKEN: "old" };
  assert.deepEqual(await tokensSent(env, { "http.extraHeader": header("right") }), {
    ...only("old", "right"),
    warnings: [
      `${host} does not accept AGENTQ_TOKEN, so the credential from http.extraHeader is used`,
    ],
  });
  await assert.rejects(tokensSent(env, { "http.extraHeader": header("older") }), {
    message: /from AGENTQ_TOKEN or from http.extraHeader/,
  });
  server.log.length = 0;
});

test("gh's variable, then its login, serve git and the API", async () => {
  const env = { PATH: ghFor(host, "right"), GH_TOKEN: "public", GH_ENTERPRISE_TOKEN: "old" };
  assert.deepEqual(await tokensSent(env), only("right"));
  assert.deepEqual(await tokensSent({ ...env, GH_HOST: host }), only("old", "right"));
});

test("AGENTQ_TOKEN follows the URL's token, but only if that is rejected", async () => {
  const sent = (own: string, login: string) => tokensSent({ AGENTQ_TOKEN: own }, {}, login);
  assert.deepEqual(await sent("other", "x-access-token:right@"), only("right"));
  assert.deepEqual(await sent("right", "x-access-token:old@"), only("old", "right"));
  assert.deepEqual((await sent("right", "old:x-oauth-basic@")).byApi, ["old", "right"]);
});

test("a helper whose token has just been replaced is asked again", async () => {
  const helper = `!f() { [ $1 = get ] || return 0; echo username=x-access-token
    if [ -s asked ]; then : >asked; echo password=right; else echo >asked; echo password=old; fi; }; f`;
  assert.deepEqual(await tokensSent({}, { "credential.helper": helper }), only("old", "right"));
});
