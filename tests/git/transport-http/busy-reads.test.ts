/** A host that sheds load with HTTP 200, and the login that lifts a limit on anonymous reads. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { openOrigin } from "../../../src/git/transport/origin.ts";
import { commit, git, gitEnv, makeRepo, tempDir } from "../../helpers/git.ts";
import { ANONYMOUS, BUSY_UNPACK, errPacket, LOAD, requestOf, status } from "./answers.ts";
import { serveGit } from "./server.ts";

const SLOW = { timeout: 60_000 };
const root = tempDir("agentq-busy-");
const work = makeRepo();
const tip = commit(work, "first", { a: "a\n" });
git(root, "clone", "-q", "--bare", work, "o.git");
const update = { ref: "refs/heads/next", old: null, new: commit(work, "next", { a: "b\n" }) };

const stops: (() => unknown)[] = [];
after(() => Promise.all(stops.map((stop) => stop())));

/** Each helper gives one password, and logs its calls. So does the askpass program. */
async function scene(passwords: readonly string[], settings = "") {
  const server = await serveGit(root);
  const dir = tempDir("agentq-home-");
  const [log, config, askpass] = ["log", "config", "askpass"].map((name) => join(dir, name));
  const helpers = passwords.map((password) =>
    `helper = "!f() { echo $1 $GCM_INTERACTIVE >>${log}; grep -qx host=127.0.0.1:${server.port} || exit; echo username=u; echo password=${password}; }; f"\n`
  );
  writeFileSync(config, `[credential]\n${helpers.join("")}${settings}`);
  writeFileSync(askpass, `#!/bin/sh\necho askpass >>${log}\necho typed\n`, { mode: 0o755 });
  const env = gitEnv({ HOME: dir, GIT_CONFIG_GLOBAL: config, GIT_ASKPASS: askpass });
  const origin = await openOrigin(`${server.url}/o.git`, { env });
  stops.push(origin.close, server.close);
  const passwordOf = ({ headers }) =>
    Buffer.from(headers.authorization?.slice(6) ?? "", "base64").toString().slice(2);
  /** Serves `good`, denies `foreign`, rejects other passwords, and gives anonymous listings the `throttle`. */
  function serve(throttle = null) {
    server.intercept = (exchange, response) => {
      const password = passwordOf(exchange);
      const anonymous = requestOf(exchange) === "read" ? throttle : null;
      const refusal = status("read", password === "foreign" ? 403 : 401, "no");
      const answer = password === "" ? anonymous : password === "good" ? null : refusal;
      answer?.send(exchange, response);
      return answer !== null;
    };
  }
  return {
    ...{ server, origin, serve },
    read: async () =>
      assert.deepEqual([...(await origin.refs(["refs/heads/"])).refs.values()], [tip]),
    sent: () => server.log.map(passwordOf),
    calls: () => existsSync(log) ? readFileSync(log, "utf8").trim().split("\n") : [],
  };
}

test("a throttled anonymous read goes on with the first login that works", async () => {
  for (const throttle of [errPacket("read", ANONYMOUS), status("read", 429, "Slow down")]) {
    const { serve, read, sent, calls } = await scene(["stale", "foreign", "good"]);
    serve();
    await read();
    assert.deepEqual(calls(), []);
    serve(throttle);
    await read();
    await read();
    assert.deepEqual(sent(), ["", "", "", "stale", "foreign", "good", "good"]);
    assert.deepEqual([...new Set(calls())], ["get never"]);
  }
});

test("without such a login, nobody is prompted and the error names the limit", SLOW, async () => {
  const { serve, read, sent, calls } = await scene(["stale"]);
  serve(errPacket("read", ANONYMOUS));
  const message = /\(rate limit\): "GitHub is temporarily limiting/;
  await assert.rejects(read(), { code: "server-error", retryable: true, message });
  serve();
  await read();
  assert.deepEqual(sent().filter(Boolean), ["stale"]);
  assert.deepEqual([...new Set(calls())], ["get never"]);
});

test("http.proactiveAuth signs the first read, unless no login works", async () => {
  for (
    const [value, password, expected] of [
      ["basic", "good", ["good", "good"]],
      ["auto", "stale", ["stale", "", ""]],
      ["none", "good", ["", ""]],
    ]
  ) {
    const { serve, read, sent, calls } = await scene([password], `[http]\nproactiveAuth=${value}`);
    serve();
    await read();
    assert.deepEqual(sent(), expected);
    assert.ok(!calls().includes("askpass"));
  }
});

test("the login of a read does not follow a redirect to another server", async () => {
  const other = await serveGit(root);
  stops.push(other.close);
  const { server, read, sent } = await scene(["good"], "[http]\nproactiveAuth=basic");
  server.intercept = ({ url }, response) => {
    response.writeHead(302, { Location: other.url + url }).end();
    return true;
  };
  await read();
  assert.deepEqual(sent(), ["good"]);
  assert.deepEqual(other.log.map(({ headers }) => headers.authorization), [undefined, undefined]);
});

test("a shed fetch does not mean that the origin lacks the commit", SLOW, async () => {
  const { server, origin } = await scene([]);
  server.intercept = (exchange, response) => {
    if (exchange.method === "POST") errPacket("read", LOAD).send(exchange, response);
    return exchange.method === "POST";
  };
  await assert.rejects(origin.readCommits([tip]), { retryable: true, message: /due to load/ });
});

test("a shed push is a rate limit, and no refusal", async () => {
  const { server, origin } = await scene([]);
  server.intercept = (exchange, response) => {
    if (requestOf(exchange) === "push") BUSY_UNPACK.send(exchange, response);
    return requestOf(exchange) === "push";
  };
  const outcome = await origin.push([update], openRepository(work).objects);
  assert.equal(outcome.status, "unknown");
  assert.match(outcome.message, /\(rate limit\): "server is busy"/);
});
