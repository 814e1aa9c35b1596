/** Builds a new entry's skip lists from the earlier entries. See skip.ts. */
import { isAgentqError } from "../../../errors.ts";
import {
  type ChainReader,
  type Entry,
  FOREIGN_READ_AHEAD,
  type NumberedChain,
  numberOf,
} from "./chain.ts";
import { type SkipList } from "./messages.ts";
import { blockList, blockParts, nextSkipList } from "./skip.ts";

/** The lists as stored in the message. */
export interface Lists {
  readonly skip?: SkipList;
  readonly block?: SkipList;
}

/**
 * The lists for the entry after `head`; the first entry has none. It reads only `head` and its parent. One more
 * round trip is needed after several entries of another client, and for one entry in 4096.
 */
export async function listsAfter<C extends NumberedChain>(
  chains: ChainReader,
  chain: C,
  head: Entry<C> | null,
  signal?: AbortSignal,
): Promise<Lists> {
  if (head === null) return {};
  const skip = await skipAfter(chains, chain, head, signal);
  const parts = blockParts(numberOf(head) + 1, skip);
  if (parts.length === 0) return { skip };
  try {
    const entries = await chains.read(chain, parts, signal);
    const lists = entries.map((entry) => entry?.message.agentq?.skip);
    const block = blockList(numberOf(head) + 1, skip, lists);
    return block.length > 0 ? { skip, block } : { skip };
  } catch (error) {
    // An earlier skip list is corrupt. The block is optional, so leave it out.
    if (isAgentqError(error, "corrupt-chain")) return { skip };
    throw error;
  }
}

async function skipAfter<C extends NumberedChain>(
  chains: ChainReader,
  chain: C,
  head: Entry<C>,
  signal?: AbortSignal,
): Promise<SkipList> {
  const without = [head];
  try {
    for (
      let at = head;
      !at.message.agentq?.skip && without.length < FOREIGN_READ_AHEAD;
      without.push(at)
    ) {
      const before = await chains.before(chain, at, signal, FOREIGN_READ_AHEAD - without.length);
      if (before === null) break;
      at = before;
    }
  } catch (error) {
    // Ignore corruption before the head. Whoever reads those entries will report it.
    if (!isAgentqError(error, "corrupt-chain")) throw error;
  }
  // Compute the lists that those entries would have had.
  let list: SkipList | undefined = without.at(-1)!.message.agentq?.skip;
  for (const entry of without.reverse()) list = nextSkipList(numberOf(entry), entry.oid, list);
  return list!;
}
