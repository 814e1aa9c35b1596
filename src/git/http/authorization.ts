/** A credential as it is sent. A server may repeat it, so it is noted for masking. */
import { Buffer } from "node:buffer";
import { headerSecret, noteSent } from "../masking.ts";
import type { Credential } from "./credentials.ts";

/** The value of the Authorization header. */
export function authorization(credential: Credential): string {
  if (credential.header === undefined) return basic(credential);
  noteSent(headerSecret(`Authorization: ${credential.header}`));
  return credential.header;
}

export function basic({ username, password }: Credential): string {
  const encoded = Buffer.from(`${username}:${password}`, "utf8").toString("base64");
  noteSent(password || username);
  noteSent(encoded);
  return `Basic ${encoded}`;
}
