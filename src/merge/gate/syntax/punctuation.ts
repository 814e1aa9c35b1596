/** Punctuation that means nothing: last commas, and parentheses that precedence makes needless. */
import type { Token } from "./token.ts";

/** From the loosest on. Common to the languages that descend from C, and Python, as far as formatters rely on it. */
const PRECEDENCE = new Map(
  [
    "?",
    "|| or ??",
    "&& and",
    "not",
    "== != === !== <= >=",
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

export function withoutRedundant(tokens: readonly Token[], optional: string): Token[] {
  const code = tokens.filter(({ kind }) => kind !== "comment");
  const sign = (i: number): string => code[i]?.kind === "code" ? code[i].text : "\n";
  /** Of the operator at `i`, if there is one. */
  const level = (i: number): number | undefined =>
    PREFIX.test(sign(i)) !== endsOperand(code[i - 1]) ? PRECEDENCE.get(sign(i)) : undefined;
  const redundant = new Set<Token>();
  const open: { at: number; loosest: number }[] = [];
  code.forEach((token, i) => {
    const text = sign(i);
    if (optional.includes(text) || text === "," && ")]}>".includes(sign(i + 1))) {
      redundant.add(token);
    } else if ("([{".includes(text)) open.push({ at: i, loosest: Infinity });
    else if (")]}".includes(text)) {
      const { at, loosest } = open.pop() ?? { at: -1, loosest: 0 };
      if (text !== ")" || sign(at) !== "(" || at === i - 1) return;
      const isCall = endsOperand(code[at - 1]) && code[at - 1]!.line === code[at]!.line;
      const isNeeded = loosest < Math.max(level(at - 1) ?? 0, level(i + 1) ?? 0) ||
        loosest === level(at - 1) && "-/%".includes(sign(at - 1));
      if (!isCall && !isNeeded) redundant.add(code[at]!).add(token);
    } else if (open.length > 0) {
      open.at(-1)!.loosest = Math.min(open.at(-1)!.loosest, level(i) ?? Infinity);
    }
  });
  return tokens.filter((token) => !redundant.has(token));
}
