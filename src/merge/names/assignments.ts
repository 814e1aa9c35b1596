/**
 * A function that is assigned to a new property, as in `exports.a = () => b`, is a definition. Unlike a declaration,
 * it depends on what else happens to its object: `module.exports = {}` discards it, and `exports.a = c` replaces it.
 */
import { groupBy } from "../../platform/group-by.ts";
import { claimsOf, type Entry, type Identity, STATEMENT_CLAIM } from "./outline.ts";

/** @param chain `exports.a`, `A.prototype.a` or `A.prototype.a = A.prototype.b` */
export function assignedFunction(chain: string): Identity {
  const assigns = chain.split(/ ?= ?/).map((target) => {
    const parts = target.split(".");
    return { target, owner: parts[0]!, name: parts.at(-1)! };
  });
  const claims = assigns.flatMap(({ owner, name }) =>
    claimsOf(name).map((claim) => `${claim} of ${owner}`)
  );
  return { kind: "definition", key: chain, claims, assigns };
}

/** Statements, values and classes take effect while the file loads. The body of a function does not. */
function takesEffect({ kind, claims, open }: Entry): boolean {
  if (kind === "comment") return false;
  return kind !== "definition" || claims.includes(STATEMENT_CLAIM) || open !== undefined;
}

const wordsOf = ({ text }: Entry): string[] => text.match(/[\w$]+/g) ?? [];

/**
 * The entries of `side`. A function that it assigns counts as a statement if the base may have that property already,
 * or if the other side adds or changes code that may act on its object.
 */
export function reviewAssignments(
  base: readonly Entry[],
  side: readonly Entry[],
  other: readonly Entry[],
): readonly Entry[] {
  if (!side.some(({ assigns }) => assigns)) return side;
  const oldTexts = new Set(base.map(({ text }) => text));
  const changedWords = new Set(
    other.filter((entry) => takesEffect(entry) && !oldTexts.has(entry.text)).flatMap(wordsOf),
  );
  const oldMentions = base.filter(takesEffect).flatMap((entry) => {
    const words = new Set(wordsOf(entry));
    return [...words].map((word) => ({ word, beside: words }));
  });
  const mentionsOf = groupBy(oldMentions, ({ word }) => word);
  const inBase = groupBy(base, ({ key }) => key);
  const inSide = groupBy(side.flatMap(({ assigns }) => assigns ?? []), ({ target }) => target);

  function isDisputed({ key, text, assigns }: Entry): boolean {
    if (assigns === undefined || oldTexts.has(text)) return false;
    if (assigns.some(({ target }) => inSide.get(target)!.length > 1)) return true;
    const isEdit = inBase.has(key);
    if (isEdit) return false;
    return assigns.some(({ owner, name }) => {
      const mayExist = mentionsOf.get(name)?.some(({ beside }) => beside.has(owner));
      return mayExist || changedWords.has(owner);
    });
  }
  return side.map((entry) => isDisputed(entry) ? { ...entry, kind: "statement" } : entry);
}
