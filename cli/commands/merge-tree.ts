/** `agentq merge-tree`: merges two commits and prints the result. */
import { AgentqError } from "../../src/errors.ts";
import { withLazyFetch } from "../../src/git/objects/lazy-fetch.ts";
import { promisorOf } from "../../src/git/objects/missing-blobs.ts";
import { shownPath, shownSentence } from "../../src/git/paths/path-quote.ts";
import { serverOf } from "../../src/git/transport/origin.ts";
import { openReportingOrigin, originUrlOrNull } from "../../src/landing/client/call/context.ts";
import { type MergeDocument, pairMerger, toMergeDocument } from "../../src/merge/merge-pair.ts";
import { byNameResolver } from "../../src/merge/names/merge-by-name.ts";
import type { ConflictResolver, MergeResult } from "../../src/merge/types.ts";
import { inputLines } from "../args/input.ts";
import type { Flags } from "../args/spec.ts";
import type { Context } from "../context.ts";
import { toAgentqError } from "../output/errors.ts";
import { safeJson } from "../output/escape.ts";
import { writeOut } from "../output/write.ts";

export async function run(
  context: Context,
  args: readonly string[],
  flags: Flags,
): Promise<number> {
  const merge = supplyingMerger(context, flags["by-name"] === true ? byNameResolver() : undefined);
  if (flags.stdin === true) {
    if (args.length > 0) {
      throw new AgentqError("usage", "--stdin takes its commits from stdin only");
    }
    return await answerLines(context, merge);
  }
  const [ours, theirs] = args;
  if (ours === undefined || theirs === undefined) {
    throw new AgentqError("usage", "merge-tree takes two commits: OURS THEIRS");
  }
  const document = toMergeDocument(await merge(ours, theirs));
  context.print(document, () => describe(document));
  return document.clean ? 0 : 1;
}

type Merger = (ours: string, theirs: string) => Promise<MergeResult>;

/** In a partial clone, missing objects are fetched from the promisor remote. */
function supplyingMerger(context: Context, resolveConflict: ConflictResolver | undefined): Merger {
  const repository = context.repository();
  const merge = pairMerger(repository, context.signal, resolveConflict);
  const promisor = promisorOf(repository);
  if (promisor === null) return merge;
  return async (ours, theirs) => {
    const { signal, progress } = context;
    const server = serverOf(await originUrlOrNull(context) ?? "");
    const isTokenFor = (url: string) => serverOf(url) === server;
    const origin = await openReportingOrigin(
      promisor,
      { repository, reading: true, isTokenFor },
      progress,
    );
    try {
      return await withLazyFetch(
        () => merge(ours, theirs),
        (oids) => origin.fetch(oids, repository.objects, { signal }),
      );
    } finally {
      origin.close();
    }
  };
}

/** Prints one document for each input line, in order. A pair that cannot be merged gets an error document. */
async function answerLines(context: Context, merge: Merger): Promise<number> {
  for await (const line of inputLines(context.signal)) {
    if (line.trim() === "") continue;
    const [ours = "", theirs = "", ...more] = line.trim().split(/\s+/);
    let document;
    try {
      if (theirs === "" || more.length > 0) {
        throw new AgentqError("usage", "each input line must be OURS THEIRS", {
          hint: "Give two commits, with a space between them.",
        });
      }
      document = toMergeDocument(await merge(ours, theirs));
    } catch (thrown) {
      context.signal.throwIfAborted();
      document = { schema: "agentq.merge/1", ours, theirs, error: toAgentqError(thrown).toJSON() };
    }
    writeOut(`${safeJson(document)}\n`);
  }
  return 0;
}

function describe({ clean, tree, conflicts, messages }: MergeDocument): string {
  const lines = [`${clean ? "clean" : "conflicts"} ${tree}`];
  for (const { path, type, regions } of conflicts) {
    lines.push(
      `  ${shownPath(path)} (${type})${regions.length > 0 ? ` lines ${regions.join(", ")}` : ""}`,
    );
  }
  const paths = conflicts.map(({ path }) => path);
  if (messages.length > 0) {
    lines.push("", ...messages.map((message) => shownSentence(message, paths)));
  }
  return lines.join("\n");
}
