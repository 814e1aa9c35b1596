/** Expands alternatives such as `*.{ts,tsx}`. Braces without a comma, and those after a backslash, are plain text. */

export const MAX_EXPANSIONS = 256;

/** The patterns that `pattern` stands for, or null if there are more than {@link MAX_EXPANSIONS}. */
export function expandBraces(pattern: string): string[] | null {
  const expanded: string[] = [];
  const pending = [pattern];
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    const alternatives = splitOneGroup(next);
    if (alternatives === null) expanded.push(next);
    else pending.push(...alternatives.reverse());
    if (expanded.length + pending.length > MAX_EXPANSIONS) return null;
  }
  return expanded;
}

/** Expands one outermost group. Null if there is none. */
function splitOneGroup(pattern: string): string[] | null {
  // Each open group is the positions of its brace and its commas.
  const open: number[][] = [];
  let outermost: number[] | null = null;
  for (const { 0: token, index } of pattern.matchAll(/\\.|\[[^\]]+\]|[{,}]/g)) {
    if (token === "{") open.push([index]);
    else if (token === ",") open.at(-1)?.push(index);
    else if (token === "}") {
      const group = open.pop() ?? [];
      if (group.length > 1) outermost = [...group, index];
    }
  }
  if (outermost === null) return null;
  const marks = outermost;
  const [before, after] = [pattern.slice(0, marks[0]), pattern.slice(marks.at(-1)! + 1)];
  return marks.slice(1).map((end, i) => before + pattern.slice(marks[i]! + 1, end) + after);
}
