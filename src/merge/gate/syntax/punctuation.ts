/** Punctuation that means nothing: last commas, and parentheses that precedence makes needless. */
import type { Language } from "./languages.ts";
import type { Token } from "./token.ts";

/** From the loosest on. Common to the languages that descend from C, and Python, as far as formatters rely on it. */
const PRECEDENCE = new Map(
  [
    "? if = =>",
    "|| or ??",
    "&& and",
    "not",
    "== != === !== < > <= >= in is instanceof",
    "| ^ &",
    "<<",
    "+ -",
    "* / %",
    "! await",
    "** . ?.",
  ]
    .flatMap((operators, level) => operators.split(" ").map((one) => [one, level] as const)),
);
const PREFIX = /^(?:not|!|await)$/;

/** Parentheses after these are no call's. */
const KEYWORD =
  /^(?:and|as|assert|async|await|case|default|del|elif|else|except|extends|for|from|if|import|in|is|match|not|of|or|raise|return|throw|typeof|while|with|yield)$/;

const endsOperand = (token: Token | undefined): boolean =>
  token !== undefined &&
  (token.kind === "literal" || /^[\w)\]]/.test(token.text) && !KEYWORD.test(token.text));

export function withoutRedundant(
  tokens: readonly Token[],
  { optional, hasTuples }: Language,
): Token[] {
  const code = tokens.filter(({ kind }) => kind !== "comment");
  const sign = (i: number): string => code[i]?.kind === "code" ? code[i].text : "\n";
  /** Of the operator at `i`, if there is one. `>>` is two tokens, as it may close two type parameters. */
  const level = (i: number): number | undefined =>
    PREFIX.test(sign(i)) !== endsOperand(code[i - 1])
      ? PRECEDENCE.get(sign(i) + sign(i + 1) === ">>" ? "<<" : sign(i))
      : undefined;
  const redundant = new Set<Token>();
  const open: { at: number; loosest: number; commas: number }[] = [];
  code.forEach((token, i) => {
    const text = sign(i);
    if (text === "," && open.length > 0) open.at(-1)!.commas++;
    if (optional.includes(text) || text === "," && ")]}>".includes(sign(i + 1))) {
      redundant.add(token);
    } else if ("([{".includes(text)) open.push({ at: i, loosest: Infinity, commas: 0 });
    else if (")]}".includes(text)) {
      const { at, loosest, commas } = open.pop() ?? { at: -1, loosest: 0, commas: 0 };
      if (text !== ")" || sign(at) !== "(" || at === i - 1) return;
      const isCall = endsOperand(code[at - 1]) && code[at - 1]!.line === code[at]!.line;
      const isNeeded = loosest < Math.max(level(at - 1) ?? 0, level(i + 1) ?? 0) ||
        loosest === level(at - 1) && "-/%".includes(sign(at - 1));
      const isTuple = hasTuples && !isCall && commas > 0 &&
        !/^(?:import|with|for)$/.test(sign(at - 1));
      if (isTuple && commas === 1 && sign(i - 1) === ",") redundant.delete(code[i - 1]!);
      const isItem = isTuple && "([{,%".includes(sign(at - 1));
      if (!isCall && !isNeeded && !isItem) redundant.add(code[at]!).add(token);
    } else if (open.length > 0) {
      open.at(-1)!.loosest = Math.min(open.at(-1)!.loosest, level(i) ?? Infinity);
    }
  });
  return tokens.filter((token) => !redundant.has(token));
}
