/**
 * The JSON messages of the three chains. They are validated when read and limited in size when written.
 *
 * Top-level fields have the same names and types as in weave. agentq's own fields are in the `agentq` object,
 * which other clients ignore and may omit. Unknown fields are preserved.
 */
import { Buffer } from "node:buffer";
import { AgentqError } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import {
  type Genesis,
  genesisSchema,
  type Lock,
  lockSchema,
  type Paused,
  type Result,
  resultSchema,
  type Ticket,
  ticketSchema,
  type VerifyRecord,
} from "./message-schemas.ts";
import { schemaProblem } from "./schema-problem.ts";

export type { Genesis, Lock, Paused, Result, Ticket, VerifyRecord };

/** Larger messages are refused before they are parsed. */
export const MAX_MESSAGE_BYTES = 1024 * 1024;

/** Limits on what agentq itself writes. */
export const MAX_REPORT_BYTES = 64 * 1024;
export const MAX_LIST_BYTES = 64 * 1024;
export const MAX_COMMAND_BYTES = 64 * 1024;
export const MAX_BODY_BYTES = 16_000;
export const MAX_TITLE_BYTES = 4 * 1024;

/** What a message holds in place of a tip if the branch did not exist yet. It is the same in both object formats. */
export const NO_TIP: Oid = "0".repeat(40);

/** `[ticket, commit]` of ancestors in the same chain, nearest first; see skip.ts. */
export type SkipList = [number, Oid][];

/** The last component of a chain's ref name. */
export type ChainName = "queue" | "done" | "lock";

export interface MessageOf {
  queue: Ticket;
  done: Result;
  lock: Lock;
}

/** The error for a commit that is not a valid entry of `chain`. */
export function corruptChain(chain: ChainName, commit: Oid, what: string): AgentqError {
  return new AgentqError("corrupt-chain", `commit ${commit} in the ${chain} chain ${what}`, {
    details: { chain, commit },
  });
}

/**
 * Reads the message of a chain commit.
 * @throws `corrupt-chain`, `chain-unsupported`
 */
export function decodeMessage<C extends ChainName>(
  chain: C,
  commit: Oid,
  text: string,
): MessageOf[C] | Genesis {
  const value = parseMessage(chain, commit, text);
  const problem = problemOf(chain, value);
  if (problem !== null) {
    const version = (value as { agentq?: { v?: unknown } } | null)?.agentq?.v;
    if (typeof version === "number" && version > 1) {
      throw new AgentqError(
        "chain-unsupported",
        `commit ${commit} in the ${chain} chain was written by a newer agentq (format ${version})`,
        { details: { chain, commit } },
      );
    }
    throw corruptChain(chain, commit, `has an invalid message: ${problem}`);
  }
  const message = value as MessageOf[C] | Genesis;
  if (message.kind === "genesis" && message.chain !== chain) {
    throw corruptChain(chain, commit, `is the genesis of ${JSON.stringify(message.chain)}`);
  }
  return message;
}

/** What is wrong with a message of `chain`, or null if it is valid. */
export function problemOf(chain: ChainName, value: unknown): string | null {
  const isGenesis = chain !== "lock" && (value as { kind?: unknown } | null)?.kind === "genesis";
  const parsed = (isGenesis ? genesisSchema : SCHEMAS[chain]).safeParse(value);
  return parsed.success ? null : schemaProblem(value, parsed.error.issues[0]);
}

const SCHEMAS = { queue: ticketSchema, done: resultSchema, lock: lockSchema } as const;

function parseMessage(chain: ChainName, commit: Oid, text: string): unknown {
  const bytes = Buffer.byteLength(text);
  if (bytes > MAX_MESSAGE_BYTES) {
    throw corruptChain(
      chain,
      commit,
      `has a message of ${bytes} bytes, which is over the size limit`,
    );
  }
  try {
    return JSON.parse(text.replace(/^\ufeff/, ""));
  } catch (cause) {
    throw new AgentqError(
      "corrupt-chain",
      `commit ${commit} in the ${chain} chain has a message that is not JSON`,
      { cause, details: { chain, commit } },
    );
  }
}

/** The last `maxLines` lines of `text`, within {@link MAX_REPORT_BYTES}. */
export function reportTail(text: string, maxLines = 200): string {
  const lines = text.replace(/\n+$/, "").split("\n");
  let kept = lines.slice(-maxLines).join("\n");
  if (Buffer.byteLength(kept) > MAX_REPORT_BYTES) {
    // A character that is cut in two becomes the replacement character.
    kept = "… " + Buffer.from(kept).subarray(-(MAX_REPORT_BYTES - 8)).toString("utf8");
  }
  return kept;
}

/** Truncates `list` to {@link MAX_LIST_BYTES} and appends the number of omitted items. */
export function boundedList(list: readonly string[]): string[] {
  const kept: string[] = [];
  let bytes = 0;
  for (const one of list) {
    bytes += Buffer.byteLength(one) + 4;
    if (bytes > MAX_LIST_BYTES) {
      kept.push(`… and ${list.length - kept.length} more`);
      break;
    }
    kept.push(one);
  }
  return kept;
}
