/**
 * Clients before 0.3 do not read `early`. They take an urgent ticket that has landed for one that waits, and may write
 * another result for it to `done`, such as "cancelled". The result in `early` is the one that stands.
 */
import type { Oid } from "../../../git/types.ts";
import { type ChainReader, numberOf, type ResultEntry } from "./chain.ts";

/** The result that stands for the ticket of an entry of `done`. */
export async function standingResult(
  chains: ChainReader,
  earlyHead: Oid | undefined,
  entry: ResultEntry,
  signal?: AbortSignal,
): Promise<ResultEntry> {
  const { ticket, candidate, submitter, landed, agentq } = entry.message;
  // A newer client copies `urgent` to the result, and an older one cannot run the checks of such a branch.
  if (earlyHead === undefined || agentq?.urgent || landed && agentq?.run) return entry;
  // Since 0.5, every entry has this field.
  if (agentq?.recent) return entry;
  const read = async (oid?: Oid) => oid ? (await chains.read("done", [oid], signal))[0] : null;

  // The last entry that was written while the ticket waited lists all early results of that time.
  let last = await read(earlyHead);
  while (last && (last.message.agentq?.overtook ?? 0) > ticket) last = await read(last.parents[0]);
  const listed = last?.message.agentq?.uncopied?.find(([number]) => number === ticket);
  const early = listed ? await read(listed[1]) : last;
  // The ref may be left over from a queue that was deleted and started again.
  const isSameTicket = early && numberOf(early) === ticket &&
    early.message.candidate === candidate && early.message.submitter === submitter;
  return isSameTicket ? early : entry;
}
