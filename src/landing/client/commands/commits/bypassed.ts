/** Finds the commits that reached the branch without a ticket. They lie between one landing and the base of the next. */
import { isAgentqError } from "../../../../errors.ts";
import { type CommitReader, commitsBetween, isAncestor } from "../../../../git/history/history.ts";
import { commitMessage, readCommit } from "../../../../git/objects/commit.ts";
import { withCommits } from "../../../queue/chain/chain-commit.ts";
import type { Context } from "../../call/context.ts";
import { type LandingSession, repositoryWith } from "../../call/session.ts";
import type { Gap } from "../../../reports/gaps.ts";
import type { Bypassed } from "../../../reports/schemas.ts";
import { authorName } from "./find.ts";

const MAX_LISTED = 100;
const MAX_TEXT = 200;

/**
 * Undefined if there are none. If they cannot be read, that is only a warning.
 * @param gaps newest first
 */
export async function bypassedIn(
  context: Context,
  session: LandingSession,
  gaps: readonly Gap[],
  warn: (text: string) => void,
): Promise<Bypassed | undefined> {
  if (gaps.length === 0 || session.snapshot.tip === null) return undefined;
  try {
    const found = await read(context, session, gaps);
    return found.count > 0 ? found : undefined;
  } catch (error) {
    if (context.signal.aborted || !isAgentqError(error)) throw error;
    warn(`commits have bypassed the queue, but could not be read: ${error.message}`);
    return undefined;
  }
}

async function read(
  context: Context,
  session: LandingSession,
  gaps: readonly Gap[],
): Promise<Bypassed> {
  const { origin, snapshot } = session;
  const { signal } = context;
  const tip = snapshot.tip!;
  const direct = origin.objects();
  // Without a full clone, fetching would bring the whole history.
  if (direct === null && context.repositoryOrNull()?.shallow.size !== 0) {
    for (const generations of [8, 256]) {
      if (!await origin.filtersCommits?.(signal)) break;
      try {
        const commits = [...await origin.readCommits([tip], signal, generations)];
        return list(withCommits(commits.map(([oid, content]) => ({ oid, content }))), gaps);
      } catch (error) {
        if (!isAgentqError(error, "object-missing")) throw error;
      }
    }
  }
  // What a force-push removed may be gone.
  const listKept = (objects: CommitReader): Bypassed =>
    list(objects, gaps.filter(({ after, upTo }) => objects.has(after) && objects.has(upTo)));
  if (direct) return listKept(direct);
  const { objects: store } = await repositoryWith(context, session, [tip]);
  if (store.depth === undefined) return listKept(store);
  const { fetchKept } = await import("../../../integrate/provenance/landed.ts");
  const { createWorkingObjects } = await import("../../../queue/objects/working-objects.ts");
  const objects = createWorkingObjects(origin, store);
  await fetchKept(objects, gaps.flatMap(({ after, upTo }) => [after, upTo]), signal);
  return await objects.withLazyFetch(() => listKept(objects), signal);
}

function list(objects: CommitReader, gaps: readonly Gap[]): Bypassed {
  const all = gaps.filter(({ after, upTo }) => isAncestor(objects, after, upTo))
    .flatMap(({ after, upTo }) => commitsBetween(objects, after, upTo));
  const firstLine = (text: string) => text.slice(0, MAX_TEXT).split(/[\r\n]/)[0]!.toWellFormed();
  const commits = all.slice(0, MAX_LISTED).map((commit) => {
    const parsed = readCommit(objects, commit);
    return {
      commit,
      author: firstLine(authorName(parsed)),
      subject: firstLine(commitMessage(parsed)),
    };
  });
  return { count: all.length, commits };
}
