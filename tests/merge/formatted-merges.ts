/**
 * Merges whose right verdict is known by construction. Each side makes one small edit of a real file; the merge has both
 * edits or lacks one; and a real formatter (Prettier, Ruff) is run by a side, in the merge, after it, or not at all.
 */
import ruff from "@astral-sh/ruff-wasm-nodejs";
import { format as prettier } from "prettier";

/** Gives a whole number below its argument. */
export type Random = (below: number) => number;

/** Numerical Recipes' generator. */
export const seeded = (seed: number): Random => (below) =>
  Math.floor((seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0) / 2 ** 32 * below);

export const FORMATTABLE = /\.(?:py|[jt]s|css|json|ya?ml|md)$/;

const python = new ruff.Workspace(
  { "line-length": 60, format: { "quote-style": "single" } },
  ruff.PositionEncoding.Utf16,
);

/** In a style that few files have; null for what doesn't parse. */
export async function format(filepath: string, text: string): Promise<string | null> {
  const style = { printWidth: 60, tabWidth: 4, singleQuote: true, proseWrap: "always" } as const;
  try {
    return filepath.endsWith(".py")
      ? python.format(text)
      : await prettier(text, { filepath, ...style });
  } catch {
    return null;
  }
}

const OPPOSITES = [
  "=== !==",
  "== !=",
  "&& ||",
  "and or",
  "< <=",
  "> >=",
  "+ -",
  "true false",
  "True False",
]
  .map((pair) => pair.split(" "));
const opposite = (old: string): string =>
  OPPOSITES.find((pair) => pair.includes(old))!.find((one) => one !== old)!;

/** What an edit looks for, and what it puts there; `word` is new to the file or one of its own. */
const EDITS: Record<string, readonly [RegExp, (old: string, word: string) => string]> = {
  name: [/\b[a-z]\w{2,}\b/g, (_, word) => word],
  number: [/\b\d+\b/g, (old) => String(Number(old) + 7)],
  operator: [
    /(?<= )(?:[=!]==?|&&|\|\||and|or|[<>]=?|[+-])(?= )|\b(?:[tT]rue|[fF]alse)\b/g,
    opposite,
  ],
  negation: [/\bif \(?/g, (old) => old.endsWith("(") ? `${old}!` : `${old}not `],
  argument: [/(?<=\w)[)\]]/g, (old, word) => `, ${word}${old}`],
  "argument removed": [/, \w+(?=[,)\]])/g, () => ""],
  call: [/(?<=\.\w+)[,;)]/g, (old) => `()${old}`],
  swap: [/\b\w+, \w+\b/g, (old) => old.split(", ").reverse().join(", ")],
  quotes: [/(?<=[=(] ?)(["'])[a-z]+\1(?=[,;)\n])/g, (old) => old.slice(1, -1)],
  blank: [/(?<=[=(] ?["'][\w ]+)["'](?=[,;)\n])/g, (old) => ` ${old}`],
  indentation: [/(?<=\n) {4}(?= *\w)/g, () => ""],
  line: [/(?<=\n).*\w.*\n/g, (old, word) => old + old.replace(/\w+(?=\W*$)/, word)],
  "line removed": [/(?<=\n).*\w.*\n/g, () => ""],
};

interface Edit {
  readonly kind: string;
  readonly from: number;
  readonly to: number;
  readonly put: string;
}

function editOf(text: string, fresh: string, random: Random, other?: Edit): Edit | undefined {
  const pick = <T>(list: readonly T[]): T | undefined => list[random(list.length)];
  const [kind, [pattern, make]] = pick(Object.entries(EDITS))!;
  const reach = pick([40, 120, Infinity])!;
  const found = pick([...text.matchAll(pattern)].filter(({ index, 0: old }) => {
    const gap = other ? Math.max(index - other.to, other.from - index - old.length) : 0;
    return gap >= 0 && gap <= reach;
  }));
  const word = pick([fresh, pick(text.match(/\b[a-z]\w{3,}/g) ?? []) ?? fresh])!;
  return found &&
    { kind, from: found.index, to: found.index + found[0].length, put: make(found[0], word) };
}

const apply = (text: string, ...edits: Edit[]): string =>
  edits.sort((a, b) => b.from - a.from)
    .reduce((all, { from, to, put }) => all.slice(0, from) + put + all.slice(to), text);

export interface FormattedMerge {
  /** Who ran the formatter. */
  readonly formatter: string;
  /** Whether the branch's edit is missing. */
  readonly isLossy: boolean;
  /** The lines that each side edited, before and after. */
  readonly edits: string;
  readonly texts: readonly [
    base: string,
    hers: string,
    his: string,
    result: string,
    later?: string,
  ];
}

/** The merges of one pair of edits; none where the edits drawn don't parse or come to nothing. */
export async function formattedMerges(
  path: string,
  base: string,
  random: Random,
): Promise<FormattedMerge[]> {
  const one = editOf(base, "quota", random);
  const two = one && editOf(base, "tenant", random, one);
  if (!one || !two) return [];
  const [hers, his, both] = [apply(base, one), apply(base, two), apply(base, one, two)];
  const formatted = await Promise.all([hers, his, both, base].map((text) => format(path, text)));
  if (formatted.includes(null) || new Set(formatted).size < 4) return [];
  const [neatHers, neatHis, neatBoth] = formatted as [string, string, string];
  const edits = [one, two].map(({ kind, from, to, put }) => {
    const [start, end] = [base.lastIndexOf("\n", from) + 1, base.indexOf("\n", to - 1)];
    return `${kind}: ${base.slice(start, from)}[-${base.slice(from, to)}-]{+${put}+}${
      base.slice(to, end)
    }`;
  }).join("\n");
  return [false, true].flatMap((isLossy) => {
    const [result, neat] = isLossy ? [his, neatHis] : [both, neatBoth];
    return Object.entries<FormattedMerge["texts"]>({
      nobody: [base, hers, his, result],
      "the branch": [base, neatHers, his, neat],
      "the candidate": [base, hers, neatHis, neat],
      "both sides": [base, neatHers, neatHis, neat],
      "the merge": [base, hers, his, neat],
      "a later commit": [base, hers, his, result, neat],
    }).map(([formatter, texts]) => ({ formatter, isLossy, edits, texts }));
  });
}
