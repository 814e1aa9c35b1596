/**
 * Requests to git-upload-pack, which list refs and fetch packs in protocols 0, 1 and 2. Each takes one round
 * trip: all haves are sent at once, with `done`.
 */
import { Buffer } from "node:buffer";
import { isOid } from "../../objects/oid.ts";
import { cutOff, DELIM, FLUSH, pktLine, type PktReader, pktText, sideband } from "../pkt-line.ts";
import type { ObjectFormat, Oid, RefSnapshot } from "../../types.ts";
import {
  type Advertisement,
  broken,
  errPacketError,
  formatCapability,
  listLimit,
} from "./advertisement.ts";
import { OID_PATTERN, SHA1 } from "../../objects/object-format.ts";
import { AGENT } from "./agent.ts";

type Capabilities = ReadonlyMap<string, string>;

export interface FetchRequest {
  readonly wants: readonly Oid[];
  readonly haves: readonly Oid[];
  /** The client's shallow boundary. */
  readonly shallow?: readonly Oid[];
  /** Only this many generations of commits. */
  readonly depth?: number;
  /** The object filter. It is ignored if the server does not support filters. */
  readonly filter?: string | undefined;
  /** False if the client may lack objects that the haves reach, so they cannot be delta bases. */
  readonly thin?: boolean;
}

/** More haves than this rarely help. */
const MAX_HAVES = 1024;

function command(name: string, capabilities: Capabilities): Buffer[] {
  return [
    pktLine(`command=${name}\n`),
    pktLine(`agent=${AGENT}\n`),
    ...formatCapability(capabilities).map((word) => pktLine(`${word}\n`)),
    DELIM,
  ];
}

/** Protocol 2: HEAD and the refs that begin with one of the prefixes. */
export function lsRefsRequest(prefixes: readonly string[], capabilities: Capabilities): Buffer {
  const unborn = (capabilities.get("ls-refs") ?? "").split(" ").includes("unborn");
  return Buffer.concat([
    ...command("ls-refs", capabilities),
    pktLine("symrefs\n"),
    ...(unborn ? [pktLine("unborn\n")] : []),
    pktLine("ref-prefix HEAD\n"),
    ...prefixes.map((prefix) => pktLine(`ref-prefix ${prefix}\n`)),
    FLUSH,
  ]);
}

export async function readLsRefs(
  reader: PktReader,
  from: string,
  { digits }: ObjectFormat = SHA1,
): Promise<RefSnapshot> {
  const refs = new Map<string, Oid>();
  let head: string | null = null;
  const count = listLimit(from);
  for (;;) {
    const packet = await reader.packet();
    if (packet === null) throw cutOff(from, "stopped in the middle of its list of refs");
    if (packet.kind === "flush") return { refs, head };
    const text = pktText(packet);
    if (text.startsWith("ERR ")) throw errPacketError(from, text);
    count(text);
    const [oid = "", name = "", ...attributes] = text.split(" ");
    const target = attributes.find((word) => word.startsWith("symref-target:"))?.slice(14) ?? null;
    if (name === "HEAD") head = target;
    if (oid === "unborn") continue;
    if (oid.length !== digits || !isOid(oid) || name === "") {
      throw broken(from, "lists a malformed ref");
    }
    refs.set(name, oid);
  }
}

function fetchesWith(feature: string, { version, capabilities }: Advertisement): boolean {
  return version === 2
    ? (capabilities.get("fetch") ?? "").split(" ").includes(feature)
    : capabilities.has(feature);
}

/** Whether the server supports object filters. */
export function canFilter(server: Advertisement): boolean {
  return fetchesWith("filter", server);
}

/** Whether the server supports shallow fetches. */
export function canDeepen(server: Advertisement): boolean {
  return fetchesWith("shallow", server);
}

export function fetchRequest(server: Advertisement, request: FetchRequest): Buffer {
  const { version, capabilities } = server;
  const haves = request.haves.slice(0, MAX_HAVES).map((oid) => pktLine(`have ${oid}\n`));
  const shallow = (request.shallow ?? []).map((oid) => pktLine(`shallow ${oid}\n`));
  const depth = canDeepen(server) ? request.depth : undefined;
  const filter = canFilter(server) && request.filter;
  const isAllowed = (word: string) => word !== "thin-pack" || request.thin !== false;
  if (version === 2) {
    return Buffer.concat([
      ...command("fetch", capabilities),
      ...["thin-pack", "no-progress", "ofs-delta"].filter(isAllowed)
        .map((word) => pktLine(`${word}\n`)),
      ...request.wants.map((oid) => pktLine(`want ${oid}\n`)),
      ...shallow,
      ...(depth === undefined ? [] : [pktLine(`deepen ${depth}\n`)]),
      ...(filter ? [pktLine(`filter ${filter}\n`)] : []),
      ...haves,
      pktLine("done\n"),
      FLUSH,
    ]);
  }
  // Without multi_ack_detailed, the number of ACKs depends on the order of the haves.
  const wanted = ["multi_ack_detailed", "side-band-64k", "thin-pack", "no-progress", "ofs-delta"]
    .concat(depth === undefined && shallow.length === 0 ? [] : ["shallow"])
    .concat(filter ? ["filter"] : [])
    .filter((word) => capabilities.has(word) && isAllowed(word));
  if (capabilities.has("agent")) wanted.push(`agent=${AGENT}`);
  return Buffer.concat([
    ...request.wants.map((oid, i) =>
      pktLine(`want ${oid}${i === 0 ? ` ${wanted.join(" ")}` : ""}\n`)
    ),
    ...shallow,
    ...(depth === undefined ? [] : [pktLine(`deepen ${depth}\n`)]),
    ...(filter ? [pktLine(`filter ${filter}\n`)] : []),
    FLUSH,
    ...haves,
    pktLine("done\n"),
  ]);
}

/** Whether the server can report which commits it has, without sending a pack. */
export function canNegotiate(server: Advertisement): boolean {
  return fetchesWith(server.version === 2 ? "wait-for-done" : "multi_ack_detailed", server);
}

/**
 * Asks which of these commits the server has. Protocol 0 needs a `want`, which must be an advertised commit. No
 * pack is sent, because the request has no `done`.
 */
export function negotiationRequest(
  { version, capabilities }: Advertisement,
  want: Oid,
  haves: readonly Oid[],
): Buffer {
  const asked = haves.slice(0, MAX_HAVES).map((oid) => pktLine(`have ${oid}\n`));
  if (version === 2) {
    return Buffer.concat([
      ...command("fetch", capabilities),
      pktLine("wait-for-done\n"),
      ...asked,
      FLUSH,
    ]);
  }
  const words = ["multi_ack_detailed", ...capabilities.has("agent") ? [`agent=${AGENT}`] : []];
  return Buffer.concat([pktLine(`want ${want} ${words.join(" ")}\n`), FLUSH, ...asked, FLUSH]);
}

/** The commits that the server has. */
export async function readNegotiation(
  version: number,
  reader: PktReader,
  from: string,
): Promise<Oid[]> {
  const common: Oid[] = [];
  const count = listLimit(from);
  for (;;) {
    const packet = await reader.packet();
    if (packet === null) throw cutOff(from, "stopped in the middle of its response");
    if (packet.kind === "flush") return common;
    const text = pktText(packet);
    count(text);
    if (text.startsWith("ERR ")) throw errPacketError(from, text);
    if (version !== 2 && text === "NAK") return common;
    // Before protocol 2, an ACK with "ready" may name a commit that the server does not have.
    const had = version === 2
      ? new RegExp(`^ACK (${OID_PATTERN})`)
      : new RegExp(`^ACK (${OID_PATTERN}) common$`);
    const acknowledged = had.exec(text)?.[1];
    if (acknowledged !== undefined) common.push(acknowledged);
  }
}

/** Yields the pack in a fetch response as it arrives. Progress text is dropped. */
export async function* readFetch(
  version: number,
  reader: PktReader,
  capabilities: Capabilities,
  from: string,
): AsyncGenerator<Buffer, void, undefined> {
  if (version === 2) {
    for (;;) {
      const packet = await reader.packet();
      if (packet === null) throw cutOff(from, "stopped in the middle of its response");
      const text = pktText(packet);
      if (text.startsWith("ERR ")) throw errPacketError(from, text);
      if (text === "packfile") break;
    }
    yield* sideband(reader, () => {}, from);
    return;
  }
  const banded = capabilities.has("side-band-64k");
  for (;;) {
    const packet = await reader.packet();
    if (packet === null) throw cutOff(from, "stopped in the middle of its response");
    if (packet.kind !== "data") continue; // the end of the shallow section
    const text = pktText(packet);
    if (text.startsWith("ERR ")) throw errPacketError(from, text);
    if (text.startsWith("shallow ") || text.startsWith("unshallow ")) continue;
    // One ACK for each common have, then a final ACK or NAK.
    if (/^ACK [0-9a-f]+ (common|continue|ready)$/.test(text)) continue;
    if (text === "NAK" || text.startsWith("ACK ")) break;
    throw broken(from, "sent an unexpected response to a fetch");
  }
  if (banded) yield* sideband(withoutAcks(reader), () => {}, from);
  else yield* reader.rest();
}

/** Skips the extra ACKs of a server without multi_ack_detailed. No side-band packet begins with "ACK ". */
function withoutAcks(reader: PktReader): PktReader {
  return {
    ...reader,
    async packet() {
      for (;;) {
        const packet = await reader.packet();
        if (packet?.kind !== "data" || packet.payload.toString("latin1", 0, 4) !== "ACK ") {
          return packet;
        }
      }
    },
  };
}
