/**
 * Parses a server's advertisement. Protocol 2 lists capabilities. Protocols 0 and 1 list every ref, with the
 * capabilities after the first.
 */
import { AgentqError } from "../../../errors.ts";
import { redact } from "../redaction.ts";
import { isOid } from "../../objects/oid.ts";
import { cutOff, type PktReader, pktText } from "../pkt-line.ts";
import type { ObjectFormat, Oid, RefSnapshot } from "../../types.ts";
import { formatNamed, isZeroOid, SHA1 } from "../../objects/object-format.ts";
import { temporaryRefusal } from "./rate-limit.ts";

export type Advertisement =
  | { readonly version: 2; readonly capabilities: ReadonlyMap<string, string> }
  | {
    readonly version: 0 | 1;
    readonly capabilities: ReadonlyMap<string, string>;
    readonly snapshot: RefSnapshot;
    readonly shallow: readonly Oid[];
  };

/** The refs in an advertisement, or null for protocol 2, which lists none. */
export function listedBy(advertisement: Advertisement): ReadonlyMap<string, Oid> | null {
  return advertisement.version === 2 ? null : advertisement.snapshot.refs;
}

/** The shallow boundary in an advertisement of git-receive-pack, which has no protocol 2. */
export function shallowBy(advertisement: Advertisement): readonly Oid[] {
  return advertisement.version === 2 ? [] : advertisement.shallow;
}

const MAX_CAPABILITY_BYTES = 1 << 20;
/** The size limit for a ref list, which allows about five million refs. */
const MAX_LIST_BYTES = 400 << 20;

/** Limits the size of a ref list, which is held in memory. @throws `protocol-error` if it is too long */
export function listLimit(from: string): (line: string) => void {
  let bytes = 0;
  return (line) => {
    if ((bytes += line.length + 1) > MAX_LIST_BYTES) throw broken(from, "lists too many refs");
  };
}

/**
 * Reads an advertisement. Over HTTP it begins with the name of the service.
 * @throws `repository-unsupported` for an unknown object format, `protocol-error`
 */
export async function readAdvertisement(
  reader: PktReader,
  service: string,
  from: string,
  http: boolean,
): Promise<Advertisement> {
  let packet = await reader.packet();
  if (http && packet && pktText(packet) === `# service=${service}`) {
    packet = await reader.packet();
    if (packet?.kind !== "flush") throw broken(from, "sent a malformed ref advertisement");
    packet = await reader.packet();
  } else if (http && packet && !/^(version [12]|ERR .*)$/s.test(pktText(packet))) {
    // Only newer protocols may leave out the name of the service.
    throw broken(from, "sent a malformed ref advertisement");
  }
  if (packet === null) throw cutOff(from, "ended before its advertisement");
  let text = pktText(packet);
  if (text.startsWith("ERR ")) throw errPacketError(from, text);
  if (text === "version 2") {
    const capabilities = new Map<string, string>();
    for (let bytes = 0;;) {
      packet = await reader.packet();
      if (packet === null) throw cutOff(from, "stopped in the middle of its advertisement");
      if (packet.kind === "flush") break;
      text = pktText(packet);
      if ((bytes += text.length + 1) > MAX_CAPABILITY_BYTES) {
        throw broken(from, "lists too many capabilities");
      }
      addCapability(capabilities, text);
    }
    advertisedFormat(capabilities, from);
    return { version: 2, capabilities };
  }
  let version: 0 | 1 = 0;
  if (text === "version 1") {
    version = 1;
    packet = await reader.packet();
  }
  const capabilities = new Map<string, string>();
  const symrefs = new Map<string, string>();
  const refs = new Map<string, Oid>();
  const shallow: Oid[] = [];
  const count = listLimit(from);
  let { digits } = SHA1;
  for (let first = true; packet?.kind === "data"; first = false) {
    text = packet.payload.toString("utf8").replace(/\n$/, "");
    if (text.startsWith("ERR ")) throw errPacketError(from, text);
    if (first) {
      const nul = text.indexOf("\0");
      for (const word of (nul < 0 ? "" : text.slice(nul + 1)).split(" ").filter(Boolean)) {
        const symref = /^symref=([^:]+):(.+)$/.exec(word);
        if (symref) symrefs.set(symref[1]!, symref[2]!);
        else addCapability(capabilities, word);
      }
      digits = advertisedFormat(capabilities, from).digits;
      if (nul >= 0) text = text.slice(0, nul);
    }
    const oid = text.slice(0, digits);
    const name = text.slice(digits + 1);
    if (text.startsWith("shallow ")) {
      if (isOid(text.slice(8))) shallow.push(text.slice(8));
    } else if (!isOid(oid) || text[digits] !== " ") throw broken(from, "lists a malformed ref");
    else if (!isZeroOid(oid) && name !== ".have" && !name.endsWith("^{}")) refs.set(name, oid);
    count(text);
    packet = await reader.packet();
  }
  if (packet === null) throw cutOff(from, "stopped in the middle of its advertisement");
  return { version, capabilities, shallow, snapshot: { refs, head: symrefs.get("HEAD") ?? null } };
}

function addCapability(capabilities: Map<string, string>, word: string): void {
  const equals = word.indexOf("=");
  if (equals < 0) capabilities.set(word, "");
  else capabilities.set(word.slice(0, equals), word.slice(equals + 1));
}

/** A server that names no object format has SHA-1. @throws `repository-unsupported` */
export function advertisedFormat(
  capabilities: ReadonlyMap<string, string>,
  from: string,
): ObjectFormat {
  const name = capabilities.get("object-format") ?? SHA1.name;
  const format = formatNamed(name);
  if (format) return format;
  throw new AgentqError(
    "repository-unsupported",
    `${from} has a repository with object format ${JSON.stringify(name)}.`,
  );
}

/** The capability with which a request confirms the server's object format, if the server named one. */
export function formatCapability(capabilities: ReadonlyMap<string, string>): string[] {
  const name = capabilities.get("object-format");
  return name === undefined ? [] : [`object-format=${name}`];
}

/** The error for a server's `ERR` packet. */
export function errPacketError(from: string, text: string): AgentqError {
  const words = redact(text).replace(/^ERR /, "").trim();
  const temporary = temporaryRefusal(from, [words], { remoteOutput: words });
  return temporary ??
    new AgentqError("server-error", `${from} says: ${JSON.stringify(words.slice(0, 1000))}.`, {
      details: { remoteOutput: words },
      retryable: false,
    });
}

export function broken(from: string, what: string): AgentqError {
  return new AgentqError("protocol-error", `${from} ${what}.`);
}
