/** The known answers of hosts that do not serve a request, as they are sent over HTTP. */
import type { ServerResponse } from "node:http";
import { rejectPush } from "./rejection.ts";
import type { Exchange } from "./server.ts";

export interface Answer {
  /** A listing of refs, a push, or the request that opens a push. */
  readonly to: "read" | "push" | "opening";
  /** What an error must quote. */
  readonly words: string;
  send(exchange: Exchange, response: ServerResponse): void;
}

export function requestOf({ url, body }: Exchange): Answer["to"] | null {
  if (url.endsWith("/git-receive-pack")) return "push";
  if (url.endsWith("=git-receive-pack")) return "opening";
  return body.includes("command=ls-refs") ? "read" : null;
}

const packet = (text: string): string => (text.length + 4).toString(16).padStart(4, "0") + text;

function sendPackets({ method, url }: Exchange, response: ServerResponse, body: string): void {
  const service = /git-\w+-pack$/.exec(url)![0];
  const isAdvertisement = method === "GET";
  const type = `application/x-${service}-${isAdvertisement ? "advertisement" : "result"}`;
  const head = isAdvertisement ? `${packet(`# service=${service}\n`)}0000` : "";
  response.writeHead(200, { "Content-Type": type }).end(head + body);
}

export const errPacket = (to: Answer["to"], words: string): Answer => ({
  to,
  words,
  send: (exchange, response) => sendPackets(exchange, response, packet(`ERR ${words}\n`)),
});

export const status = (to: Answer["to"], code: number, words: string, headers = {}): Answer => ({
  to,
  words,
  send: (_exchange, response) =>
    void response.writeHead(code, { "Content-Type": "text/plain", ...headers }).end(words),
});

const rejection = (reason: string, output = ""): Answer => ({
  to: "push",
  words: output || reason,
  send: (exchange, response) => void rejectPush(exchange, response, reason, output),
});

const HOOK = "pre-receive hook declined";
export const LOAD = "GitLab is currently unable to handle this request due to load (ID 01K).";
export const ANONYMOUS =
  "GitHub is temporarily limiting some unauthenticated downloads to protect the stability of the platform. Please retry later or authenticate.";
const MAINTENANCE =
  "Git push is not allowed because this GitLab instance is currently in (read-only) maintenance mode.";

export const BUSY_UNPACK: Answer = {
  to: "push",
  words: "server is busy",
  send(exchange, response) {
    const report = packet(`\x01${packet("unpack server is busy\n")}0000`);
    sendPackets(exchange, response, `${report}${packet(`\x02${LOAD}\n`)}0000`);
  },
};

export const TEMPORARY: readonly Answer[] = [
  errPacket("read", LOAD),
  errPacket("read", ANONYMOUS),
  errPacket("read", "GitLab: Internal API unreachable"),
  status("read", 429, "Retry later"),
  status("read", 403, "Slow down", { "Retry-After": "1" }),
  status("read", 403, "Rate limit exceeded"),
  status("read", 503, "Down for a moment"),
  errPacket("opening", LOAD),
  status("opening", 403, MAINTENANCE),
  BUSY_UNPACK,
  status("push", 429, "Retry later"),
  status("push", 502, "Bad Gateway"),
  rejection("Internal Server Error"),
  rejection("failed"),
  rejection(HOOK, "GitLab: Internal API unreachable"),
  rejection(HOOK, "GitLab: The repository is temporarily read-only. Please try again later."),
];

export const FINAL: readonly Answer[] = [
  errPacket("read", "access denied or repository not exported"),
  status("read", 404, "Repository not found."),
  status("opening", 403, "Write access to repository not granted."),
  status("push", 413, "Request Entity Too Large"),
  rejection(HOOK, "GitLab: You are not allowed to push code to this project."),
  rejection(HOOK, 'app.js:3: alert("The server is busy. Please try again later.")'),
  rejection("push declined due to repository rule violations", "error: GH013: Rule violations"),
];
