/** Ports for the servers that cannot choose their own. */
import { randomInt } from "node:crypto";
import { createServer } from "node:net";

/** A node of a Redis cluster also listens this far above its port. */
const CLUSTER_BUS = 10_000;
const given = new Set<number>();

const isFree = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });

/** The port is unused until its server starts. So none is given twice, and none that the kernel may give to others. */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = randomInt(12_000, 22_000);
    if (given.has(port)) continue;
    given.add(port);
    if (await isFree(port) && await isFree(port + CLUSTER_BUS)) return port;
  }
}
