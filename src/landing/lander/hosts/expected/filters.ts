/** The patterns of the `branches` and `paths` filters in Actions workflows, as GitHub's workflow syntax describes them. */

/** A wildcard, or else one character or class with its quantifier. */
const PART = /(\*\*\/|\*\*|\*)|(\[[A-Za-z0-9-]+\]|\\.|.)([?+]?)/gsu;

function accepts(atom: string, character: string): boolean {
  if (!/^\[.+\]$/.test(atom)) return character === atom.replace(/^\\(?=.)/s, "");
  return [...atom.slice(1, -1).matchAll(/(.)(?:-(.))?/g)]
    .some(([, first, last]) => first! <= character && character <= (last ?? first!));
}

/** It tracks every position at once, so that no pattern takes exponential time. */
function matches(pattern: string, text: readonly string[]): boolean {
  // Entry i says whether the parts so far match the first i characters.
  let reached = [true, ...text.map(() => false)];
  for (const [, wildcard, atom, quantifier] of pattern.matchAll(PART)) {
    const first = reached.indexOf(true);
    if (first < 0) return false;
    const mayBeEmpty = wildcard !== undefined || quantifier === "?";
    const next = reached.map((is) => is && mayBeEmpty);
    for (let i = first; i < text.length; i++) {
      if (wildcard === "**") next[i + 1] = true;
      else if (wildcard === "**/") next[i + 1] ||= text[i] === "/";
      else if (wildcard === "*") next[i + 1] ||= next[i]! && text[i] !== "/";
      else if (reached[i] || quantifier === "+" && next[i]) {
        next[i + 1] ||= accepts(atom!, text[i]!);
      }
    }
    reached = next;
  }
  return reached[text.length]!;
}

/** The last pattern that matches decides, and one that starts with `!` excludes. */
export function isSelected(patterns: readonly string[], name: string): boolean {
  const text = [...name];
  const last = patterns.findLast((pattern) => matches(pattern.replace(/^!/, ""), text));
  return last !== undefined && !last.startsWith("!");
}

/** Whether one of `names` gets through a pair of filters, such as `paths` and `paths-ignore`. */
export function passesFilters(
  names: readonly string[],
  only: readonly string[] | undefined,
  ignored: readonly string[] | undefined,
): boolean {
  if (!only && !ignored) return true;
  return names.some((name) =>
    (!only || isSelected(only, name)) && !isSelected(ignored ?? [], name)
  );
}
