/** Rate limits over HTTP and ssh, and the limiter itself on a simulated clock. */
import assert from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { AgentqError } from "../../../src/errors.ts";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { openOrigin } from "../../../src/git/transport/origin.ts";
import { createRateLimiter } from "../../../src/git/transport/protocol/rate-limit.ts";
import { sshFault } from "../../../src/git/transport/ssh/faults.ts";
import { commit, git, gitEnv, makeRepo, tempDir } from "../../helpers/git.ts";
import { errPacket, status } from "./answers.ts";
import { serveGit } from "./server.ts";
import { createContext, repositoryOpener } from "../../../src/landing/client/call/context.ts";

const limited = (details = {}) =>
  new AgentqError("server-error", "Too many requests.", { details: { status: 429, ...details } });

/** A limiter on a simulated clock, and a request that is refused until `until` and records when it is sent. */
function simulated(waitMs: number, until: number, details = {}) {
  let now = 0;
  const sent: number[] = [];
  const limiter = createRateLimiter({ waitMs }, undefined, {
    monotonic: () => now,
    wall: () => now,
    random: () => 0,
    sleep: async (ms) => void (now += ms),
  });
  const request = () =>
    limiter.run(async () => {
      sent.push(now / 1000);
      if (now < until) throw limited(details);
    });
  return { sent, request, pass: (ms: number) => now += ms };
}

test("Retry-After is waited for in full when the budget allows it", async () => {
  const { sent, request } = simulated(3_600_000, 1_800_000, { retryAfter: 1800 });
  await request();
  assert.deepEqual(sent, [0, 1800]);
});

test("without Retry-After the pause doubles up to a minute", async () => {
  const { sent, request } = simulated(Infinity, 180_000);
  await request();
  assert.deepEqual(sent, [0, 1, 3, 7, 15, 31, 63, 123, 183]);
});

test("a limit that outlasts the budget fails requests without sending them", async () => {
  const { sent, request, pass } = simulated(30_000, 40_000, { retryAfter: 40 });
  await assert.rejects(request(), { details: { status: 429, retryAfter: 40 } });
  pass(15_000);
  await assert.rejects(request(), { details: { status: 429, retryAfter: 25 } });
  pass(20_000);
  await request();
  assert.deepEqual(sent, [0, 40]);
});

for (const stop of ["the request's signal", "the command's signal", "close"]) {
  test(`${stop} ends a wait`, async () => {
    const [own, command] = [new AbortController(), new AbortController()];
    const end = () => {
      if (stop === "close") limiter.close();
      else (stop.includes("request") ? own : command).abort(new Error("stopped"));
    };
    const options = { waitMs: Infinity, signal: command.signal };
    const limiter = createRateLimiter(options, () => void setTimeout(end));
    let sent = 0;
    const request = () => (sent++, Promise.reject(limited({ retryAfter: 3600 })));
    await assert.rejects(
      limiter.run(request, own.signal),
      stop.includes("request") ? /stopped/ : /Too many requests/,
    );
    assert.equal(sent, 1);
  });
}

function repositories() {
  const [root, work] = [tempDir(), makeRepo()];
  const first = commit(work, "first", { a: "a\n" });
  git(root, "clone", "-q", "--bare", work, "o.git");
  const update = { ref: "refs/heads/main", old: first, new: commit(work, "next", { a: "b\n" }) };
  return { root, update, objects: openRepository(work).objects };
}

for (const status of [429, 403, 503]) {
  test(`a push answered with ${status} and Retry-After is repeated, and reads wait too`, async () => {
    const { root, update, objects } = repositories();
    const server = await serveGit(root);
    const notes: string[] = [];
    let read;
    const origin = await openOrigin(`${server.url}/o.git`, {
      env: {},
      rateLimit: { waitMs: 600_000 },
      note: (text) => (notes.push(text), read = origin.refs(["refs/heads/"])),
    });
    // This server restarts its limit whenever a request comes too early.
    let until = 0;
    server.intercept = ({ url }, response) => {
      if (until === 0 ? !url.endsWith("/git-receive-pack") : performance.now() >= until) {
        return false;
      }
      until = performance.now() + 1000;
      response.writeHead(status, { "Retry-After": "1" }).end("slow down");
      return true;
    };
    try {
      assert.deepEqual(await origin.push([update], objects), { status: "won" });
      assert.equal((await read!).refs.size, 1);
      assert.equal(git(join(root, "o.git"), "rev-parse", "main"), update.new);
      assert.equal(notes.length, 1);
      assert.match(notes[0]!, new RegExp(`HTTP ${status}.*slow down; retrying in 1 s$`));
    } finally {
      origin.close();
      await server.close();
    }
  });
}

for (const [status, isDeferrable] of [[429, false], [429, true], [403, true]] as const) {
  const which = isDeferrable ? "a deferrable push" : "a push whose ref has moved";
  test(`${which} is not sent again after HTTP ${status}`, async () => {
    const { root, update, objects } = repositories();
    const bare = join(root, "o.git");
    const other = git(bare, "commit-tree", "-p", "main", "-m", "other", "main^{tree}");
    const server = await serveGit(root);
    const origin = await openOrigin(`${server.url}/o.git`, {
      env: {},
      rateLimit: { waitMs: 600_000 },
    });
    let sent = 0;
    server.intercept = ({ url }, response) => {
      if (!url.endsWith("/git-receive-pack") || ++sent > 1) return false;
      if (!isDeferrable) git(bare, "update-ref", update.ref, other);
      response.writeHead(status, { "Retry-After": "1" }).end("slow down");
      return true;
    };
    try {
      assert.equal(origin.sinceRateLimit(), Infinity);
      const outcome = await origin.push([update], objects, { isDeferrable });
      assert.deepEqual([outcome.status, sent], [isDeferrable ? "unknown" : "lost", 1]);
      assert.ok(Number.isFinite(origin.sinceRateLimit()));
    } finally {
      origin.close();
      await server.close();
    }
  });
}

test("other calls of a state directory learn of a pause, and still send their requests", async () => {
  const server = await serveGit(repositories().root);
  const [state, repo] = [tempDir(), makeRepo()];
  const calls = [state, state, tempDir()].map((state) =>
    createContext(
      { state, remote: `${server.url}/o.git` },
      repositoryOpener(repo),
      new AbortController().signal,
      { line() {}, warn() {} },
    )
  );
  try {
    const [refused, neighbour, stranger] = await Promise.all(calls.map((call) => call.origin()));
    server.intercept = (_, response) =>
      Boolean(response.writeHead(429, { "Retry-After": "3600" }).end());
    await assert.rejects(refused.refs(["refs/heads/"]), /429/);
    server.intercept = null;
    assert.deepEqual([neighbour, stranger].map((one) => Number.isFinite(one.sinceRateLimit())), [
      true,
      false,
    ]);
    assert.equal((await neighbour.refs(["refs/heads/"])).refs.size, 1);
  } finally {
    for (const call of calls) call.close();
    await server.close();
  }
});

const framed = (text: string) =>
  ["", "========", "", text, "", "========", ""].map((line) => `remote: ${line}\n`).join("");
const TOO_MANY = "This endpoint has been requested too many times. Try again later.";

test("a temporary ssh refusal is waited for, on reads and pushes", async () => {
  const { root, update, objects } = repositories();
  const [ssh, limit] = [join(root, "ssh"), join(root, "limit")];
  const script = `#!/bin/sh\nif [ -e ${limit} ]; then cat ${limit} >&2; rm ${limit}; exit 1; fi\n` +
    `for last; do :; done; exec sh -c "$last"\n`;
  writeFileSync(ssh, script, { mode: 0o755 });
  const notes: string[] = [];
  const origin = await openOrigin(`git@127.0.0.1:${root}/o.git`, {
    env: gitEnv({ GIT_SSH: ssh }),
    rateLimit: { waitMs: 600_000 },
    note: (text) => notes.push(text),
  });
  try {
    writeFileSync(limit, framed(TOO_MANY));
    assert.equal((await origin.refs(["refs/heads/"])).refs.get(update.ref), update.old);
    writeFileSync(limit, framed(TOO_MANY));
    assert.deepEqual(await origin.push([update], objects), { status: "won" });
    assert.ok(!existsSync(limit));
    assert.deepEqual(notes.map((text) => text.includes(TOO_MANY)), [true, true]);
  } finally {
    origin.close();
  }
});

test("a permanent ssh refusal shows the server's reason and is not retried", () => {
  for (
    const [stderr, reason] of [
      [framed("The project could not be found."), /"The project could not be found."/],
      ["fatal: 'rate-limited.git' does not appear to be a git repository\n", /does not appear/],
      ["If we are busy, try again later.\nERROR: Repository not found.\n", /not found/],
      [
        "Warning: Permanently added 'x' (ED25519) to the list of known hosts.\r\n" +
        "ERROR: The organization enforces SAML SSO.\nAuthorize this key.\n\nVisit the manual.\n",
        /: "ERROR: The organization enforces SAML SSO. Authorize this key. Visit the manual."/,
      ],
      [framed("Your account is blocked.\nremote: Ask the owner."), /"Your .* Ask the owner."/],
      [`${"Welcome.\n".repeat(500)}No access.\n`, /: "….{990}No access\."/],
    ] as const
  ) {
    const end = { exit: 1, killedBy: null, name: "x", command: "git-upload-pack", opened: false };
    const { code, retryable, message } = sshFault({ ...end, stderr });
    assert.deepEqual([code, retryable], ["origin-not-found", false]);
    assert.match(message, reason);
  }
});

const LOCKED = [
  "Your account is locked, because a wrong password was entered too many times.",
  "This account has been blocked. Try again later.",
];

for (const words of LOCKED) {
  const isFinal = (error) => {
    assert.ok(error.message.includes(words), error.message);
    assert.doesNotMatch(error.message, /rate limit/);
    return !error.retryable;
  };

  test(`one login over HTTP is enough for: ${words}`, async () => {
    const server = await serveGit(tempDir());
    try {
      for (const answer of [status("read", 403, words), errPacket("read", words)]) {
        let logins = 0;
        server.intercept = (exchange, response) => {
          logins++;
          answer.send(exchange, response);
          return true;
        };
        const origin = await openOrigin(`${server.url}/o.git`, { env: {} });
        await assert.rejects(origin.refs(["refs/heads/"]).finally(() => origin.close()), isFinal);
        assert.equal(logins, 1);
      }
    } finally {
      await server.close();
    }
  });

  test(`one login over ssh is enough for: ${words}`, async () => {
    const root = tempDir();
    const [ssh, logins] = [join(root, "ssh"), join(root, "logins")];
    const packet = `${(words.length + 8).toString(16).padStart(4, "0")}ERR ${words}`;
    for (const refusal of [`printf '${framed(words)}' >&2`, `printf '${packet}'`]) {
      const script =
        `#!/bin/sh\ncase "$*" in *-pack*) echo >> ${logins};; esac\n${refusal}; exit 1\n`;
      writeFileSync(ssh, script, { mode: 0o755 });
      writeFileSync(logins, "");
      const origin = await openOrigin("git@127.0.0.1:o.git", { env: gitEnv({ GIT_SSH: ssh }) });
      await assert.rejects(origin.refs(["refs/heads/"]).finally(() => origin.close()), isFinal);
      assert.equal(readFileSync(logins, "utf8"), "\n");
    }
  });
}

test("over ssh, a host's other ways to say that it is busy count as a rate limit", () => {
  const end = { exit: 1, killedBy: null, name: "x", command: "git-upload-pack", opened: false };
  for (
    const words of [
      "Too many concurrent connections for this account.",
      "Rate limit exceeded. This account is blocked for a moment.",
      "The repository is locked. Try again later.",
      "You have fetched too many times.",
    ]
  ) assert.equal(sshFault({ ...end, stderr: framed(words) }).details.rateLimited, true, words);
});
