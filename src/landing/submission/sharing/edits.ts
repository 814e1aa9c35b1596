/** Compares two changes by the lines that they add and remove in each file, wherever in the file those are. */
import { hash } from "node:crypto";
import { asBuffer } from "../../../git/objects/oid.ts";
import { isRegular } from "../../../merge/entry.ts";
import type { Overlay } from "../../../merge/overlay.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import type { OwnChange } from "../../tasks/change.ts";
import { diffText } from "../../working-copy/file-diff.ts";

const MAX_TEXT_BYTES = 8 * 2 ** 20;

/** For each changed path, a digest of its edit. */
export function editsOf(
  objects: Overlay,
  { from, to }: Pick<OwnChange, "from" | "to">,
): Map<string, string> {
  const differences = treePaths(objects).differences(from, to);
  return new Map(differences.map(({ path, left, right }) => {
    const isText = ({ mode, oid }: typeof left): boolean =>
      mode === 0 || isRegular(mode) && objects.stat(oid).size <= MAX_TEXT_BYTES;
    if (right.mode === 0 || !isText(left) || !isText(right)) {
      return [path, `${right.mode} ${right.oid}`];
    }
    const [before, after] = [left, right].map(({ mode, oid }) =>
      mode === 0 ? new Uint8Array() : objects.read(oid).data
    );
    const [old, now] = [before!, after!].map((data) =>
      asBuffer(data).toString("latin1").split(/(?<=\n)/)
    );
    const hunks = diffText(before!, after!).changes.map((
      { at, removed, newAt, added },
    ) => [
      old!.slice(at, at + removed),
      now!.slice(newAt, newAt + added),
    ]);
    return [path, `${right.mode} ${hash("sha256", JSON.stringify(hunks))}`];
  }));
}
