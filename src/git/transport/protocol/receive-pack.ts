/**
 * Encodes a push request to git-receive-pack and parses its report. The format is the same for every transport.
 *
 *   old new ref NUL capabilities │ old new ref … │ flush │ pack      ▶
 *   ◀ side band 1: unpack ok │ ok ref … or ng ref reason … │ flush     (band 2: text for the user)
 */
import { Buffer } from "node:buffer";
import { advice, hintOf } from "../../../advice/text.ts";
import { command } from "../../../advice/command.ts";
import { AgentqError } from "../../../errors.ts";
import { redact } from "../redaction.ts";
import {
  cutOff,
  FLUSH,
  pktLine,
  type PktReader,
  pktReader,
  pktText,
  sideband,
} from "../pkt-line.ts";
import type { RefUpdate } from "../../types.ts";
import { broken, errPacketError, formatCapability, listLimit } from "./advertisement.ts";
import { contentionOf } from "./contention.ts";
import { formatOf } from "../../objects/object-format.ts";
import { AGENT } from "./agent.ts";

type Capabilities = ReadonlyMap<string, string>;

export interface PushReport {
  /** `ok`, or why the server could not unpack the objects. */
  readonly unpack: string;
  readonly ok: readonly string[];
  readonly refused: readonly { ref: string; reason: string }[];
  /** The hooks' output so far. */
  remoteOutput(): string;
  /** Reads the rest of the response. Output of post-receive hooks follows the report. */
  rest(): Promise<void>;
}

const MAX_OUTPUT = 1 << 20;

/** @throws `atomic-unsupported`, `protocol-error` if the server lacks a capability that the queue needs */
export function checkPushCapabilities(capabilities: Capabilities, from: string): void {
  if (!capabilities.has("atomic")) {
    throw new AgentqError(
      "atomic-unsupported",
      `${from} does not support atomic pushes (it does not offer "atomic").`,
    );
  }
  if (!capabilities.has("report-status") && !capabilities.has("report-status-v2")) {
    throw new AgentqError("protocol-error", `${from} does not report the result of a push.`);
  }
}

/**
 * Git skips a hidden ref in an atomic push and moves the others. Some servers do that with any ref that they
 * refuse. It would look like a lost race on every attempt.
 * @throws `atomic-unsupported`
 */
export function assertNoneSkipped(report: PushReport, from: string): void {
  const { ok, refused } = report;
  if (ok.length === 0 || refused.length === 0) return;
  const hidden = refused.find(({ reason }) => reason.includes("hidden ref"));
  if (!hidden) {
    const remoteOutput = report.remoteOutput();
    if (contentionOf({ refused, remoteOutput }) !== null) return;
    const { ref, reason } = refused[0]!;
    throw new AgentqError(
      "atomic-unsupported",
      `${from} refused ${ref} (${reason}), and moved ${ok.join(", ")} without it.`,
      {
        ...hintOf(
          advice`Allow this user to push to ${ref}, or switch to a user who can. Then run ${
            command("land")
          } to complete the landing.`,
        ),
        details: { ref, remoteOutput },
      },
    );
  }
  throw new AgentqError(
    "atomic-unsupported",
    `${from} hides ${hidden.ref} from pushes, and moved ${ok.join(", ")} without it.`,
    {
      ...hintOf(
        advice`Remove the ref from receive.hideRefs or transfer.hideRefs on the server, then run ${
          command("land")
        } to complete the landing. If a ref of the queue has to stay hidden, use another --namespace.`,
      ),
    },
  );
}

/** Encodes a push's commands, in the order in which the refs must move. The pack follows them. */
export function pushCommands(updates: readonly RefUpdate[], capabilities: Capabilities): Buffer {
  const words = [
    capabilities.has("report-status-v2") ? "report-status-v2" : "report-status",
    "atomic",
  ];
  if (capabilities.has("side-band-64k")) words.push("side-band-64k");
  words.push(...formatCapability(capabilities));
  if (capabilities.has("agent")) words.push(`agent=${AGENT}`);
  return Buffer.concat([
    ...updates.map(({ ref, old, new: oid }, i) =>
      pktLine(`${old ?? formatOf(oid).zero} ${oid} ${ref}${i === 0 ? `\0 ${words.join(" ")}` : ""}`)
    ),
    FLUSH,
  ]);
}

export async function readPushReport(
  reader: PktReader,
  capabilities: Capabilities,
  from: string,
): Promise<PushReport> {
  let remoteOutput = "";
  const say = (text: string) => {
    if (remoteOutput.length < MAX_OUTPUT) remoteOutput += text;
  };
  const lines = capabilities.has("side-band-64k")
    ? pktReader(sideband(reader, say, from), from)
    : reader;
  let unpack: string | null = null;
  const count = listLimit(from);
  const ok: string[] = [];
  const refused: { ref: string; reason: string }[] = [];
  for (;;) {
    const packet = await lines.packet();
    if (packet === null) throw cutOff(from, "stopped in the middle of its report");
    if (packet.kind === "flush") break;
    const text = pktText(packet);
    count(text);
    if (text.startsWith("ERR ")) throw errPacketError(from, text);
    if (unpack === null) {
      if (!text.startsWith("unpack ")) throw broken(from, "sends a malformed report");
      unpack = redact(text.slice(7));
    } else if (text.startsWith("ok ")) ok.push(text.slice(3));
    else if (text.startsWith("ng ")) {
      const [ref = "", ...reason] = text.slice(3).split(" ");
      refused.push({ ref, reason: redact(reason.join(" ")) });
    } else if (!text.startsWith("option ")) throw broken(from, "sends a malformed report");
  }
  if (unpack === null) throw broken(from, "sends an empty report");
  return {
    unpack,
    ok,
    refused,
    remoteOutput: () => redact(remoteOutput),
    async rest() {
      if (lines !== reader) { while (await lines.packet() !== null); }
      while (await reader.packet() !== null);
    },
  };
}
