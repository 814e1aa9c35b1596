/** A push can't create a ticket whose candidate is missing, but editing the origin's files can. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { rmSync } from "node:fs";
import net from "node:net";
import { dirname, join } from "node:path";
import { serveGit } from "../../git/transport-http/server.ts";
import { git, tempDir } from "../../helpers/git.ts";
import { startDaemon, startSshd } from "../../helpers/git-servers.ts";
import { size } from "../../helpers/size.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { results } from "../harness/chains.ts";
import { chainRef, makeOrigin, type TestOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { chainCommit } from "../harness/weave.ts";

interface Served {
  readonly url: string;
  readonly env?: Record<string, string>;
  stop(): Promise<void>;
}

/** `git daemon` behind a relay that hides the offer of protocol 2, and hangs up on the requests that `cuts` picks. */
async function oldDaemon(dir: string, cuts = (_request: string) => false): Promise<Served> {
  const daemon = await startDaemon(dirname(dir));
  const relay = net.createServer({ noDelay: true }, (near) => {
    const far = net.connect({ port: daemon.port, host: "127.0.0.1", noDelay: true });
    near.on("data", (chunk) => {
      const text = chunk.toString("latin1");
      if (cuts(text)) near.destroy();
      else far.write(text.replace("\0version=2\0", "\0version=0\0"), "latin1");
    });
    near.on("close", () => far.destroy()).on("error", () => {});
    far.on("error", () => near.destroy()).pipe(near);
  });
  await new Promise<void>((resolve) => relay.listen(0, "127.0.0.1", resolve));
  return {
    url: `git://127.0.0.1:${(relay.address() as net.AddressInfo).port}/origin.git`,
    stop: () => (relay.close(), daemon.stop()),
  };
}

async function serve(way: string, dir: string): Promise<Served> {
  if (way === "path") return { url: dir, stop: () => Promise.resolve() };
  if (way.startsWith("ssh")) {
    const { user, port, ssh, stop } = await startSshd({ acceptProtocol: false, restricted: true });
    const control = `ControlPath=${tempDir("aq-")}/c`;
    const env = {
      GIT_SSH_COMMAND: `/usr/bin/${ssh} -o ControlMaster=auto -o ${control} -o ControlPersist=30`,
    };
    return {
      url: `ssh://${user}@127.0.0.1:${port}${dir}`,
      env,
      stop: () => (spawnSync("ssh", ["-o", control, "-O", "exit", "h"]), stop()),
    };
  }
  if (way.startsWith("git")) return await oldDaemon(dir);
  const server = await serveGit(dirname(dir));
  server.oldProtocol = way.endsWith("0");
  return { url: `${server.url}/origin.git`, stop: server.close };
}

function breakQueue(origin: TestOrigin): void {
  const candidate = chainCommit(origin.dir, [origin.initial], "absent");
  const genesis = chainCommit(origin.dir, [], { kind: "genesis", chain: "queue" });
  const ticket = chainCommit(origin.dir, [genesis, candidate], {
    kind: "ticket",
    ticket: 0,
    candidate,
    submitter: "host-1-hand",
    verify_cmd: null,
    verify_timeout: 60,
    check: null,
    checkers: null,
  });
  git(origin.dir, "update-ref", chainRef(origin, "queue"), ticket);
  rmSync(join(origin.dir, "objects", candidate.slice(0, 2), candidate.slice(2)));
}

for (
  const way of size(["path", "http", "git://, protocol 0"], [
    "path",
    "http",
    "http, protocol 0",
    "git://, protocol 0",
    "ssh, protocol 0",
  ])
) {
  scenario(`a ticket whose candidate the origin lacks is refused [${way}]`, async () => {
    const origin = makeOrigin();
    rmSync(join(origin.dir, "hooks"), { recursive: true });
    const server = await serve(way, origin.dir);
    try {
      const author = makeAgent(origin);
      origin.url = server.url;
      const lander = makeAgent(origin, {
        env: { AGENTQ_LEASE_TTL: "60", ...server.env },
      });
      breakQueue(origin);
      agentCommit(author, { x: "x" });
      await runJson(author, ["submit", "--no-wait"]);

      let said = "";
      for (let attempt = 0; attempt < 3 && results(origin).length < 2; attempt++) {
        said = (await run(lander, ["land", "--json"])).stdout;
      }
      const reasons = results(origin).map(({ reason }) => reason);
      assert.deepEqual(reasons, ["land failed", "landed"], said);
    } finally {
      await server.stop();
    }
  });
}

scenario(
  "in protocol 0 a missing candidate refuses its ticket, but a dropped connection does not",
  async () => {
    const origin = makeOrigin();
    rmSync(join(origin.dir, "hooks"), { recursive: true });
    let cuts = 0;
    const server = await oldDaemon(
      origin.dir,
      (text) =>
        /done\n$/.test(text) && text.includes("thin-pack") && !text.includes("deepen") &&
        cuts-- > 0,
    );
    try {
      origin.url = server.url;
      const options = { env: { AGENTQ_LEASE_TTL: "60" } };
      const [author, lander] = [makeAgent(origin, options), makeAgent(origin, options)];
      const reasons = () => results(origin).map(({ reason }) => reason);
      breakQueue(origin);
      const { stderr } = await run(lander, ["land"]);
      assert.deepEqual(reasons(), ["land failed"], stderr);
      for (const name of ["x", "y"]) {
        agentCommit(author, { [name]: name });
        await runJson(author, ["submit", "--no-wait"]);
      }
      await runJson(lander, ["status"]);
      cuts = 5;
      const landed = await run(lander, ["land"]);
      assert.deepEqual(reasons(), ["land failed", "landed", "landed"], landed.stderr);
      assert.ok(cuts <= 0);
      git(lander.dir, "gc", "-q");
      git(lander.dir, "fsck");
    } finally {
      await server.stop();
    }
  },
);
