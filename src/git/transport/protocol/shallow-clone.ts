/**
 * Fetches into a shallow clone without the history that it has left out. A plain fetch of W brings all of that, because
 * W goes around the boundary B:
 *
 *     … ── F ── o ── B ── tip
 *           └── W
 *
 * So the first request does not mention the boundary, and the server leaves out every ancestor of B. Usually that pack
 * is complete. Otherwise it shows the fork F, which a second request fetches as another boundary commit.
 */
import fs from "node:fs";
import { dirname, join } from "node:path";
import { isAgentqError } from "../../../errors.ts";
import { writingTo } from "../../../platform/fs/durable.ts";
import { temporaryDirectory } from "../../../platform/fs/temporary.ts";
import { enumerate } from "../../history/enumerate.ts";
import { commitInfo } from "../../history/history.ts";
import { changeShallow } from "../../history/shallow-file.ts";
import { fsyncDirectory } from "../../objects/loose.ts";
import { type ObjectStore, openObjectStore } from "../../objects/odb.ts";
import { indexPack } from "../../pack/index-pack.ts";
import { tidyPacks } from "../../pack/pack-tidy.ts";
import type { FetchTarget, Oid } from "../../types.ts";
import type { FetchRequest } from "./upload-pack.ts";
import { fetchPack, refusalIn, type UploadWire } from "./upload-wire.ts";

/** Returns false, with the clone unchanged, if the objects need a plain fetch. */
export async function fetchAboveBoundary(
  wire: UploadWire,
  { wants, haves, shallow }: Required<Pick<FetchRequest, "wants" | "haves" | "shallow">>,
  into: FetchTarget,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  const home = dirname(into.packDirectory);
  const directory = writingTo(home, () => temporaryDirectory(home, "tmp_objdir-shallow-"));
  const staged = openObjectStore(directory, {
    format: into.format,
    // Quoted, since a colon would end the path.
    alternates: `"${home.replace(/["\\]/g, "\\$&")}"`,
  });
  // Git leaves out the files of all haves, such as a candidate's after its squash, only for a client with a boundary.
  // A commit whose parents are offered too can stand in for one, because it hides no history.
  const standIn = haves.filter((oid) =>
    !shallow.includes(oid) && into.has(oid) && into.stat(oid).type === "commit"
  ).slice(0, 1);
  const parents = standIn.flatMap((oid) => commitInfo(into, oid).parents);
  const held = [...new Set([...shallow, ...parents, ...haves])].filter((oid) => into.has(oid));

  /** Replaces the staged pack. */
  async function stage(boundary: readonly Oid[], thin = true): Promise<void> {
    writingTo(directory, () => fs.rmSync(staged.packDirectory, { recursive: true, force: true }));
    try {
      await fetchPack(
        wire,
        boundary.length > 0 ? "shallow" : "objects",
        () => ({ wants, haves: held, shallow: boundary, thin }),
        signal,
        (pack, format) =>
          indexPack(pack, staged.packDirectory, { bases: into, signal, from: wire.name, format }),
      );
    } catch (error) {
      const lacksBase = isAgentqError(error, "protocol-error") && error.details?.base !== undefined;
      if (!thin || !lacksBase) throw error;
      await stage(boundary, false);
    }
    staged.refresh();
  }

  try {
    await stage(standIn);
    const { forks, bases } = endsOfNewHistory(staged, into, wants);
    if (forks.length > 0) await stage([...shallow, ...forks]);
    // The server may have left out a file that only the missing history has.
    for (const { oid } of enumerate(staged, wants, bases, into, new Set([...shallow, ...forks]))) {
      if (!staged.has(oid)) return false;
    }
    // Git ignores a boundary commit that is missing, so this order is safe in a crash.
    if (forks.length > 0) changeShallow(into.commonDir!, forks);
    movePacks(staged, into);
    return true;
  } catch (error) {
    if (refusalIn(error) === null && !isAgentqError(error, "object-missing")) throw error;
    return false;
  } finally {
    staged.close();
    fs.rmSync(directory, { recursive: true, force: true });
  }
}

/** Where the staged history ends: at `bases`, which the clone has, and at `forks`, which nobody here has. */
function endsOfNewHistory(
  staged: ObjectStore,
  clone: FetchTarget,
  wants: readonly Oid[],
): { forks: Oid[]; bases: Oid[] } {
  const [forks, bases]: [Oid[], Oid[]] = [[], []];
  const reached = new Set(wants);
  for (const oid of reached) {
    if (clone.has(oid)) bases.push(oid);
    else if (!staged.has(oid)) forks.push(oid);
    else if (staged.stat(oid).type === "commit") {
      for (const parent of staged.commitInfo(oid).parents) reached.add(parent);
    }
  }
  return { forks, bases };
}

function movePacks({ packDirectory: from }: ObjectStore, into: FetchTarget): void {
  const to = into.packDirectory;
  writingTo(to, () => {
    fs.mkdirSync(to, { recursive: true });
    // The index makes a pack visible, so it comes last.
    for (const suffix of [".pack", ".idx"]) {
      for (const name of fs.readdirSync(from).filter((one) => one.endsWith(suffix))) {
        fs.renameSync(join(from, name), join(to, name));
      }
    }
    fsyncDirectory(to);
  });
  tidyPacks(to, 0, into.format);
  into.refresh();
}
