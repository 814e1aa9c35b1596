/** Clones that use the real git-lfs, and a server for them that demands a password. */
import { Buffer } from "node:buffer";
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { buffer } from "node:stream/consumers";
import { git, gitEnv } from "../../helpers/git.ts";
import { type Agent, makeAgent } from "./agent.ts";
import { makeOrigin, type TestOrigin } from "./origin.ts";

export const PASSWORD = "SEKRET123";
/** Content whose upload the server answers with 422. */
export const UNPROCESSABLE = "unprocessable";
export const WITH_GIT = { PATH: "/usr/bin:/bin", GIT_CONFIG_NOSYSTEM: "1" };

export const lfsOrigin = () =>
  makeOrigin({ files: { ".gitattributes": "*.bin filter=lfs -text\n" } });

export function lfsAgent(origin: TestOrigin, clone: string[] = []): Agent {
  const agent = makeAgent(origin, { clone, env: WITH_GIT });
  git(agent.dir, "lfs", "install", "--local");
  return agent;
}

/** Whether an origin on disk has this LFS content. */
export function holds(origin: TestOrigin, content: string): boolean {
  const id = createHash("sha256").update(content).digest("hex");
  const path = join(origin.dir, "lfs/objects", id.slice(0, 2), id.slice(2, 4), id);
  return existsSync(path) && readFileSync(path, "utf8") === content;
}

/** Serves the origin's directory with git http-backend, and LFS's batch API, which Debian has no server for. */
export async function withServer(
  origin: TestOrigin,
  body: (url: string, stored: Map<string, Buffer>) => Promise<void>,
  passwordFor: (path: string) => string = () => PASSWORD,
): Promise<void> {
  const stored = new Map<string, Buffer>();
  const server = createServer(async (request, response) => {
    const { headers, method } = request;
    // agentq may kill git-lfs in the middle of a request.
    const input = await buffer(request).catch(() => null);
    if (input === null) return;
    const url = new URL(request.url!, `http://${headers.host}`);
    const isClosed = url.pathname.includes("/closed/");
    if (
      isClosed ||
      !atob(headers.authorization?.slice(6) ?? "").endsWith(`:${passwordFor(url.pathname)}`)
    ) {
      response.writeHead(401, { "WWW-Authenticate": 'Basic realm="x"' }).end();
    } else if (url.pathname.endsWith("/forgetful/objects/batch")) {
      response.writeHead(200, { "Content-Type": "application/vnd.git-lfs+json" }).end(
        '{"objects":[]}',
      );
    } else if (url.pathname.endsWith("/objects/batch")) {
      const { operation, objects } = JSON.parse(input.toString());
      const header = { Authorization: headers.authorization };
      for (const one of objects) {
        one.actions = { [operation]: { href: `${url.origin}/lfs/${one.oid}`, header } };
      }
      response.writeHead(200, { "Content-Type": "application/vnd.git-lfs+json" }).end(
        JSON.stringify({ objects }),
      );
    } else if (method === "PUT" && input.toString() === UNPROCESSABLE) {
      response.writeHead(422).end();
    } else if (url.pathname.startsWith("/lfs/")) {
      if (method === "PUT") stored.set(url.pathname, input);
      response.end(stored.get(url.pathname));
    } else {
      const { stdout } = spawnSync("git", ["http-backend"], {
        input,
        env: gitEnv({
          GIT_PROJECT_ROOT: join(origin.dir, ".."),
          GIT_HTTP_EXPORT_ALL: "1",
          GIT_PROTOCOL: String(headers["git-protocol"] ?? ""),
          REMOTE_USER: "u",
          REQUEST_METHOD: method!,
          PATH_INFO: url.pathname,
          QUERY_STRING: url.search.slice(1),
          CONTENT_TYPE: headers["content-type"] ?? "",
          HTTP_CONTENT_ENCODING: headers["content-encoding"] ?? "",
        }),
      });
      const end = stdout.indexOf("\r\n\r\n");
      const { Status = "200", ...rest } = Object.fromEntries(
        stdout.toString("latin1", 0, end).split("\r\n").map((line) => line.split(": ")),
      );
      response.writeHead(parseInt(Status), rest).end(stdout.subarray(end + 4));
    }
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  try {
    await body(
      `http://u:${PASSWORD}@127.0.0.1:${(server.address() as AddressInfo).port}/origin.git`,
      stored,
    );
  } finally {
    server.close();
    server.closeAllConnections();
  }
}
