/** An origin behind a real server, with the bytes counted that cross the wire. */
import net from "node:net";
import { dirname } from "node:path";
import { serveGit } from "../../git/transport-http/server.ts";
import { startDaemon } from "../../helpers/git-servers.ts";
import type { TestOrigin } from "./origin.ts";

export type Wire = "http" | "http, protocol 0" | "git://";

export interface Counted {
  readonly url: string;
  /** The bytes that clients send and receive while `work` runs. */
  during(work: () => Promise<unknown>): Promise<{ sent: number; received: number }>;
  stop(): Promise<void>;
}

export async function serveCounted(origin: TestOrigin, wire: Wire): Promise<Counted> {
  const root = dirname(origin.dir);
  const server = wire === "git://" ? await startDaemon(root) : await serveGit(root).then((http) => {
    http.oldProtocol = wire !== "http";
    return { port: http.port, stop: http.close };
  });
  let bytes = { sent: 0, received: 0 };
  const relay = net.createServer({ noDelay: true }, (near) => {
    const far = net.connect({ port: server.port, host: "127.0.0.1", noDelay: true });
    near.on("data", (chunk) => bytes.sent += chunk.length).pipe(far);
    far.on("data", (chunk) => bytes.received += chunk.length).pipe(near);
    near.on("error", () => far.destroy());
    far.on("error", () => near.destroy());
  });
  await new Promise<void>((resolve) => relay.listen(0, "127.0.0.1", resolve));
  const { port } = relay.address() as net.AddressInfo;
  return {
    url: `${wire === "git://" ? "git" : "http"}://127.0.0.1:${port}/origin.git`,
    async during(work) {
      bytes = { sent: 0, received: 0 };
      await work();
      return { ...bytes };
    },
    stop() {
      relay.close();
      return server.stop();
    },
  };
}
