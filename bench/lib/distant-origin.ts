/**
 * A smart HTTP server that delays every request, as a distant host does. It shares the processor with the
 * agents under test, so it answers a repeated read from memory until the next push.
 */
import type { Buffer } from "node:buffer";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { gunzipSync } from "node:zlib";
import { plainEnv } from "./beside.ts";

export interface Delays {
  readonly readMs: number;
  readonly pushMs: number;
}

export interface DistantOrigin {
  readonly url: string;
  /** A push counts whether it wins or loses. Every other request is a read. */
  readonly counts: { pushes: number; reads: number };
  close(): void;
}

export async function serveDistantly(repository: string, delays: Delays): Promise<DistantOrigin> {
  const counts = { pushes: 0, reads: 0 };
  const answers = new Map<string, Promise<Buffer>>();

  function git(service: string, protocol: string, input: Buffer): Promise<Buffer> {
    const flags = ["--stateless-rpc", ...input.length === 0 ? ["--advertise-refs"] : []];
    const child = spawn("git", ["-c", "receive.autogc=false", service, ...flags, repository], {
      env: { ...plainEnv(repository), GIT_PROTOCOL: protocol },
      stdio: ["pipe", "pipe", "ignore"],
    });
    child.stdin.on("error", () => {}).end(input);
    return buffer(child.stdout);
  }

  async function push(input: Buffer): Promise<Buffer> {
    counts.pushes++;
    await sleep(delays.pushMs);
    return await git("receive-pack", "", input).finally(() => answers.clear());
  }

  async function read(service: string, protocol: string, input: Buffer): Promise<Buffer> {
    counts.reads++;
    await sleep(delays.readMs);
    const key = [service, protocol, input.toString("latin1")].join();
    if (!answers.has(key)) answers.set(key, git(service, protocol, input));
    return await answers.get(key)!;
  }

  const server = createServer(async (request, response) => {
    const { method, url = "", headers } = request;
    const body = await buffer(request).catch(() => null);
    if (body === null) return;
    const input = headers["content-encoding"] === "gzip" ? gunzipSync(body) : body;
    const service = url.endsWith("receive-pack") ? "receive-pack" : "upload-pack";
    const answer = method === "POST" && service === "receive-pack"
      ? await push(input)
      : await read(service, String(headers["git-protocol"] ?? ""), input);
    const kind = method === "GET" ? "advertisement" : "result";
    response.setHeader("Content-Type", `application/x-git-${service}-${kind}`);
    if (method === "GET") {
      const line = `# service=git-${service}\n`;
      response.write(`${(line.length + 4).toString(16).padStart(4, "0")}${line}0000`);
    }
    response.end(answer);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/origin.git`,
    counts,
    close: () => server.close().closeAllConnections(),
  };
}
