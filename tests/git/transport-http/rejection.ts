/** Answers a push as a host does that rejects every ref. */
import type { ServerResponse } from "node:http";
import type { Exchange } from "./server.ts";

const packet = (text: string): string => (text.length + 4).toString(16).padStart(4, "0") + text;

export function rejectPush(
  { body }: Exchange,
  response: ServerResponse,
  reason: string,
  output = "",
  unpack = "ok",
): true {
  const report = [`unpack ${unpack}\n`];
  let rest = body.toString("latin1");
  while (!rest.startsWith("0000")) {
    const length = parseInt(rest.slice(0, 4), 16);
    const ref = rest.slice(4, length).split(/[ \0\n]/)[2];
    if (ref) report.push(`ng ${ref} ${reason}\n`);
    rest = rest.slice(length);
  }
  response.setHeader("Content-Type", "application/x-git-receive-pack-result");
  response.end(
    `${packet(`\x02${output}\n`)}${packet(`\x01${report.map(packet).join("")}0000`)}0000`,
  );
  return true;
}
