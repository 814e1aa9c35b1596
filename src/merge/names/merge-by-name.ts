/**
 * Resolves a line conflict in which the two sides add or change different named things: imports, independent keys,
 * plain functions, tests and changelog entries. docs/reference/conflicts.md lists what stays a conflict.
 */
import { Buffer } from "node:buffer";
import { asBuffer } from "../../git/objects/oid.ts";
import { mergeTexts } from "../text/merge3.ts";
import type { ConflictResolver } from "../types.ts";
import { hasSameEntries, isChangelog, mergeChangelog } from "./changelog.ts";
import { outlineCode } from "./code.ts";
import { outlineJson } from "./json.ts";
import { GO, JAVASCRIPT, PYTHON, RUST } from "./languages.ts";
import { mergeBlocks, pickChanged, type Three } from "./merge-blocks.ts";
import type { Outliner } from "./outline.ts";
import { outlineToml } from "./toml.ts";

/** A larger file stays a conflict. */
export const MAX_BYTES: number = 2 * 2 ** 20;

const OUTLINERS: readonly (readonly [name: RegExp, outliner: Outliner])[] = [
  [/\.jsonc?$/, outlineJson],
  [/\.toml$/, outlineToml],
  [/\.[cm]?[jt]sx?$/, (text) => outlineCode(text, JAVASCRIPT)],
  [/\.pyi?$/, (text) => outlineCode(text, PYTHON)],
  [/\.go$/, (text) => outlineCode(text, GO)],
  [/\.rs$/, (text) => outlineCode(text, RUST)],
];

const BYTE_ORDER_MARK = "\xef\xbb\xbf";
const LABELS = { ours: "", base: "", theirs: "" };

/** A text without the parts that belong to no entry. `body` ends with a line ending. */
interface SavedText {
  readonly mark: string;
  readonly body: string;
  /** The line ending that was added to `body`, if the file lacks one. */
  readonly added: string;
}

/** Returns the merged file, or null if a conflict remains. The result is the same if the sides are swapped. */
export function mergeByName(path: string, versions: Three<Uint8Array>): Uint8Array | null {
  const merge = mergerFor(path);
  if (merge === null || versions.some(({ length }) => length > MAX_BYTES)) return null;
  const texts = versions.map(savedText);
  const merged = merge([texts[0]!.body, texts[1]!.body, texts[2]!.body]);
  if (merged === null) return null;
  const pick = (part: "mark" | "added"): string =>
    pickChanged([texts[0]![part], texts[1]![part], texts[2]![part]]) ?? "";
  const body = pick("added") === "" ? merged : merged.replace(/\r?\n$/, "");
  return Buffer.from(pick("mark") + body, "latin1");
}

/**
 * The hook that merges by name. It also merges the merge bases, because markers there would make a conflict of
 * changes that both sides have.
 * @param resolved receives the paths whose conflicts it has resolved, other than in the bases
 */
export function byNameResolver(
  appliesTo: (path: string) => boolean = () => true,
  resolved?: Set<string>,
): ConflictResolver {
  const merge: ConflictResolver = (path, versions) =>
    appliesTo(path) ? mergeByName(path, versions) : null;
  const mergeAndNote: ConflictResolver = (path, versions) => {
    const merged = merge(path, versions);
    if (merged !== null) resolved?.add(path);
    return merged;
  };
  // To a merge of lines, a move is a deletion and an insertion. So it can double, restore or misplace an entry.
  const correct: ConflictResolver["correct"] = (path, versions, byLine) => {
    const merged = isChangelog(path) ? merge(path, versions) : null;
    return merged !== null && !hasSameEntries(savedText(merged).body, savedText(byLine).body)
      ? merged
      : null;
  };
  return Object.assign(mergeAndNote, { correct, forBases: Object.assign(merge, { correct }) });
}

function mergerFor(path: string): ((texts: Three<string>) => string | null) | null {
  if (isChangelog(path)) return mergeChangelog;
  const outline = OUTLINERS.find(([name]) => name.test(path))?.[1];
  if (outline === undefined) return null;
  return (texts) => {
    const [base, left, right] = texts.map((text) => outline(text));
    const merged = base && left && right ? mergeBlocks([base, left, right], mergeLines) : null;
    return merged !== null && outline(merged) !== null ? merged : null;
  };
}

function savedText(data: Uint8Array): SavedText {
  const text = asBuffer(data).toString("latin1");
  const mark = text.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK : "";
  const ending = text.includes("\r\n") ? "\r\n" : "\n";
  const added = text.length === mark.length || text.endsWith("\n") ? "" : ending;
  return { mark, body: text.slice(mark.length) + added, added };
}

function mergeLines(texts: Three<string>): string | null {
  const picked = pickChanged(texts);
  if (picked !== null) return picked;
  const [base, left, right] = texts.map((text) => Buffer.from(text, "latin1"));
  const { conflicts, data } = mergeTexts(base!, left!, right!, { labels: LABELS });
  return conflicts === 0 ? asBuffer(data).toString("latin1") : null;
}
