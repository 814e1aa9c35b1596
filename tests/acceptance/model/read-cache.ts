/** Most requests of a story repeat a read, and each would start two processes of git. */
import type { Exchange, GitServer } from "../../git/transport-http/server.ts";

const isPush = ({ url }: Exchange): boolean => url.endsWith("/git-receive-pack");
const keyOf = ({ url, headers, body }: Exchange): string =>
  [url, headers["git-protocol"], body.toString("latin1")].join();

/** Repeats git's own answers until a push begins. After any other change of the origin, call the returned function. */
export function cacheReads(server: GitServer): () => void {
  const { intercept } = server;
  const cacheAtStart = new WeakMap();
  let [answers, pushes] = [new Map(), 0];
  server.intercept = (exchange, response) => {
    if (intercept(exchange, response)) return true;
    if (isPush(exchange)) [answers, pushes] = [new Map(), pushes + 1];
    if (pushes === 0) cacheAtStart.set(exchange, answers);
    const answer = answers.get(keyOf(exchange));
    if (answer === undefined) return false;
    const [service] = /git-\w+-pack$/.exec(exchange.url);
    const kind = exchange.method === "GET" ? "advertisement" : "result";
    response.writeHead(200, { "Content-Type": `application/x-${service}-${kind}` }).end(answer);
    return true;
  };
  server.tamper = (exchange, body) => {
    if (isPush(exchange)) pushes--;
    cacheAtStart.get(exchange)?.set(keyOf(exchange), body);
    return { body };
  };
  return () => void (answers = new Map());
}
