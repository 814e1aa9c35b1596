/** The headers that `http.extraHeader` adds to requests. */
import { AgentqError } from "../../errors.ts";
import { headerSecret, noteSent } from "../masking.ts";
import { hasControl } from "./send.ts";

/** Names and values; an empty setting forgets those before it. @throws `config-invalid` */
export function extraHeaders(headers: readonly string[]): (readonly [string, string])[] {
  return headers.slice(headers.lastIndexOf("") + 1).flatMap((header) => {
    if (hasControl(header)) {
      throw new AgentqError("config-invalid", "http.extraHeader has a control character in it.");
    }
    if (/^(content-length|transfer-encoding)\s*[:;]/i.test(header)) {
      throw new AgentqError(
        "config-invalid",
        `http.extraHeader may not set ${
          /^[\w-]+/.exec(header)![0]
        }, which says where a request ends.`,
      );
    }
    noteSent(headerSecret(header));
    const colon = header.indexOf(":");
    return colon > 0 ? [[header.slice(0, colon).trim(), header.slice(colon + 1).trim()]] : [];
  });
}
