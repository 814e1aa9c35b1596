/**
 * Git's glob matching for .gitignore, .gitattributes and sparse-checkout, on byte strings.
 *
 * Patterns come from untrusted trees, so a backtracking matcher could be made to take exponential time. This one
 * compiles a pattern to a list of steps and simulates them as an NFA, in O(pattern length × text length).
 *
 * The whole path must match. `*`, `?` and bracket expressions never match a slash, but `**` between slashes does.
 * Without `pathname`, a slash is an ordinary character.
 */

export interface WildmatchOptions {
  /** Slashes are only matched by slashes and by `**` (default true). */
  pathname?: boolean;
  /** Matches ASCII letters case-insensitively. */
  ignoreCase?: boolean;
}

/** One step: a literal byte, any byte, a set of bytes, or a star, which may match nothing. */
type Step =
  | { readonly kind: "byte"; readonly byte: number }
  | { readonly kind: "any" }
  | { readonly kind: "set"; readonly has: Uint8Array }
  /** Matches any run of bytes, including slashes only if `slash` is set. */
  | { readonly kind: "star"; readonly slash: boolean }
  /** `**` + `/`: nothing at all, or any run that ends in a slash. */
  | { readonly kind: "directories" };

const SLASH = 0x2f;

/** A compiled pattern: call it with a byte string. */
export type Matcher = (text: string) => boolean;

/** Compiles `pattern`. A pattern that is malformed (open bracket, lone final backslash) matches nothing. */
export function compileWildmatch(pattern: string, options: WildmatchOptions = {}): Matcher {
  const pathname = options.pathname ?? true;
  const fold = options.ignoreCase ?? false;
  if (!/[*?[\\]/.test(pattern)) {
    return fold ? (text) => foldCase(text) === foldCase(pattern) : (text) => text === pattern;
  }
  // Patterns such as `*` and `*.js` are tried on every file of a checkout.
  if (!fold && /^\*[^*?[\\/]*$/.test(pattern)) {
    const suffix = pattern.slice(1);
    return (text) => text.endsWith(suffix) && !(pathname && text.includes("/"));
  }
  const steps = parse(pattern, pathname, fold);
  if (steps === null) return () => false;
  return (text) => run(steps, fold ? foldCase(text) : text, pathname);
}

/** Lowercases ASCII letters only: the rest of a byte string is not text. */
export function foldCase(text: string): string {
  return text.replace(/[A-Z]+/g, (upper) => upper.toLowerCase());
}

function parse(pattern: string, pathname: boolean, fold: boolean): Step[] | null {
  const steps: Step[] = [];
  for (let i = 0; i < pattern.length;) {
    const char = pattern[i]!;
    if (char === "*") {
      let end = i + 1;
      while (pattern[end] === "*") end++;
      const bounded = (i === 0 || pattern[i - 1] === "/") &&
        (end === pattern.length || pattern[end] === "/" || pattern.startsWith("\\/", end));
      if (!pathname) steps.push({ kind: "star", slash: true });
      else if (end - i === 1 || !bounded) steps.push({ kind: "star", slash: false });
      else if (pattern[end] === "/") {
        steps.push({ kind: "directories" });
        end++;
      } else steps.push({ kind: "star", slash: true });
      i = end;
    } else if (char === "?") {
      steps.push({ kind: "any" });
      i++;
    } else if (char === "[") {
      const bracket = parseBracket(pattern, i + 1, fold);
      if (bracket === null) return null;
      if (pathname) bracket.has[SLASH] = 0;
      steps.push({ kind: "set", has: bracket.has });
      i = bracket.end;
    } else {
      const escaped = char === "\\";
      if (escaped) i++;
      if (i >= pattern.length) return null;
      // git folds plain bytes of the pattern but not escaped ones: `\A` then matches nothing.
      const byte = fold && !escaped ? foldCase(pattern[i]!) : pattern[i]!;
      steps.push({ kind: "byte", byte: byte.charCodeAt(0) });
      i++;
    }
  }
  return steps;
}

const CLASSES = new Map<string, RegExp>(Object.entries({
  alnum: /[A-Za-z0-9]/,
  alpha: /[A-Za-z]/,
  blank: /[ \t]/,
  cntrl: /[\x00-\x1f\x7f]/,
  digit: /[0-9]/,
  graph: /[!-~]/,
  lower: /[a-z]/,
  print: /[ -~]/,
  punct: /[!-/:-@[-`{-~]/,
  space: /[ \t-\r]/,
  upper: /[A-Z]/,
  xdigit: /[0-9A-Fa-f]/,
}));

const isUpper = (byte: number): boolean => byte >= 0x41 && byte <= 0x5a;

/** One member of a bracket expression: `[:class:]`, a character or a range. A backslash quotes a character. */
const MEMBER = /\[:(?<name>[^\]]*):\]|\\?(?<low>.)(?:-(?!\])\\?(?<high>.))?/sy;

/**
 * Parses the bracket expression whose `[` is just before `start`. Returns its bytes and the index after its `]`, or
 * null if it is not closed or names an unknown class.
 */
function parseBracket(
  pattern: string,
  start: number,
  fold: boolean,
): { has: Uint8Array; end: number } | null {
  const isNegated = pattern[start] === "!" || pattern[start] === "^";
  const has = new Uint8Array(256);
  // The text is matched in lower case when case is ignored. That applies to ranges and classes, but `[A]` matches nothing.
  const addAll = (isMember: (byte: number) => boolean): void => {
    for (let byte = 0; byte < has.length; byte++) {
      if (isMember(byte)) has[fold && isUpper(byte) ? byte | 0x20 : byte] = 1;
    }
  };
  MEMBER.lastIndex = isNegated ? start + 1 : start;
  // The list cannot be empty, so a `]` in first place is a member.
  do {
    const member = MEMBER.exec(pattern)?.groups;
    if (member === undefined) return null;
    if (member.name !== undefined) {
      const members = CLASSES.get(member.name);
      if (members === undefined) return null;
      addAll((byte) => members.test(String.fromCharCode(byte)));
    } else {
      const [low, high] = [member.low!.charCodeAt(0), member.high?.charCodeAt(0)];
      has[low] = 1;
      if (high !== undefined) addAll((byte) => low <= byte && byte <= high);
    }
  } while (pattern[MEMBER.lastIndex] !== "]");
  return { has: isNegated ? has.map((bit) => 1 - bit) : has, end: MEMBER.lastIndex + 1 };
}

/** Simulates all paths through `steps` at once. `live[i]` is 1 if step i may come next. */
function run(steps: readonly Step[], text: string, pathname: boolean): boolean {
  const count = steps.length;
  let live = new Uint8Array(count + 1);
  let next = new Uint8Array(count + 1);
  activate(steps, live, 0);
  for (let t = 0; t < text.length; t++) {
    const byte = text.charCodeAt(t);
    next.fill(0);
    let alive = false;
    for (let s = 0; s < count; s++) {
      if (live[s] === 0) continue;
      const step = steps[s]!;
      let to = -1;
      switch (step.kind) {
        case "byte":
          if (byte === step.byte) to = s + 1;
          break;
        case "any":
          if (!pathname || byte !== SLASH) to = s + 1;
          break;
        case "set":
          if (byte < 256 && step.has[byte] === 1) to = s + 1;
          break;
        case "star":
          if (step.slash || byte !== SLASH) to = s;
          break;
        case "directories":
          // The step stays active, and only a slash can end it.
          next[s] = 1;
          alive = true;
          if (byte === SLASH) to = s + 1;
          break;
      }
      if (to >= 0) {
        activate(steps, next, to);
        alive = true;
      }
    }
    if (!alive) return false;
    [live, next] = [next, live];
  }
  return live[count] === 1;
}

/** Activates step `s` and the following steps that can be reached without consuming a byte. */
function activate(steps: readonly Step[], live: Uint8Array, s: number): void {
  for (;;) {
    live[s] = 1;
    const step = steps[s];
    if (step === undefined || (step.kind !== "star" && step.kind !== "directories")) return;
    s++;
  }
}
