/** Compares two changes by the lines that they add and remove in each file, and by where those are. */
import { hash } from "node:crypto";
import { asBuffer } from "../../../../git/objects/oid.ts";
import { isRegular } from "../../../../merge/entry.ts";
import type { Overlay } from "../../../../merge/overlay.ts";
import { treePaths } from "../../../../merge/tree-paths.ts";
import type { OwnChange } from "../../../clone/tasks/change.ts";
import { diffText } from "../../../clone/working-copy/file-diff.ts";

const MAX_TEXT_BYTES = 8 * 2 ** 20;

const CONTEXT_LINES = 3;

export interface FileEdit {
  /** A digest of the mode and the changed lines. */
  readonly digest: string;
  /** The lines around each hunk. */
  readonly places: readonly { readonly above: string; readonly below: string }[];
}

/** Other work, or the first of the two edits, may have changed one side of a hunk. */
export function isSameEdit(one: FileEdit | undefined, other: FileEdit | undefined): boolean {
  return one !== undefined && one.digest === other?.digest &&
    one.places.every(({ above, below }, index) =>
      above === other.places[index]!.above || below === other.places[index]!.below
    );
}

/** The edit of each changed path. */
export function editsOf(
  objects: Overlay,
  { from, to }: Pick<OwnChange, "from" | "to">,
): Map<string, FileEdit> {
  const differences = treePaths(objects).differences(from, to);
  return new Map(differences.map(({ path, left, right }): [string, FileEdit] => {
    const isText = ({ mode, oid }: typeof left): boolean =>
      mode === 0 || isRegular(mode) && objects.stat(oid).size <= MAX_TEXT_BYTES;
    if (right.mode === 0 || !isText(left) || !isText(right)) {
      return [path, { digest: `${right.mode} ${right.oid}`, places: [] }];
    }
    const [before, after] = [left, right].map(({ mode, oid }) =>
      mode === 0 ? new Uint8Array() : objects.read(oid).data
    );
    const [old, now] = [before!, after!].map((data) =>
      asBuffer(data).toString("latin1").split(/(?<=\n)/)
    );
    const { changes } = diffText(before!, after!);
    const places = changes.map(({ at, removed }) => ({
      above: old!.slice(Math.max(0, at - CONTEXT_LINES), at).join(""),
      below: old!.slice(at + removed, at + removed + CONTEXT_LINES).join(""),
    }));
    const hunks = changes.map((
      { at, removed, newAt, added },
    ) => [
      old!.slice(at, at + removed),
      now!.slice(newAt, newAt + added),
    ]);
    return [path, { digest: `${right.mode} ${hash("sha256", JSON.stringify(hunks))}`, places }];
  }));
}
