/** Fresh backends of each kind, for tests that run on all of them. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { after } from "node:test";
import { openBackend } from "../../../src/queuefs/open.ts";
import { workerOwner } from "../../../src/queuefs/owner.ts";
import { CLI_ARGUMENTS, CLI_PROGRAM } from "../../helpers/cli.ts";
import { tempDir } from "../../helpers/git.ts";
import { bytes, type ServerOptions, startRedis } from "./redis.ts";

/** Returns a function that opens a new backend with the queue `q`. All are closed when the test file ends. */
export function places(server: ServerOptions = {}) {
  const backends = [];
  let redis;
  after(async () => {
    for (const backend of backends) await backend.close();
    await redis?.kill();
  });
  return async (kind: string) => {
    const url = kind === "redis"
      ? `redis://127.0.0.1:${(redis ??= await startRedis(server)).port}?prefix=p${backends.length}`
      : `${kind}:${join(tempDir(), "place")}`;
    const backend = await openBackend(url, { create: true });
    backends.push(backend);
    await backend.create("q");
    return {
      url,
      backend,
      put: (id: string, delayMs = 0, text = id) =>
        backend.enqueue("q", [{ id, data: bytes(text), delayMs }]),
      take: (count = 10, owner = workerOwner()) =>
        backend.dequeue("q", { owner, leaseMs: 60_000, count }),
      contents: async () => (await backend.messages("q")).map(({ data }) => String(data)),
    };
  };
}

/** Runs `agentq queue ARGS` on a backend. */
export function queueCommand(url: string, ...args: string[]) {
  return spawnSync(CLI_PROGRAM, [...CLI_ARGUMENTS, "queue", ...args], {
    env: { ...process.env, AGENTQ_BACKEND: url, AGENTQ_STATE: tempDir() },
    encoding: "utf8",
  });
}
