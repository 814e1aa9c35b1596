/** As much of a language as it takes to tell formatting from an edit. Chosen by a file's extension. */

export interface Language {
  /** Finds comments (group 1) and literals, in which blanks and all signs count. Without it, few signs do. */
  readonly literals?: RegExp;
  /** Signs that formatters add and remove freely. */
  readonly optional: string;
  /** Where blocks are made by indentation: matches that of a line which begins a statement. */
  readonly indentation?: RegExp;
  /** `(a,)` is another thing than `(a)`. */
  readonly hasTuples?: boolean;
  /** Gives one spelling to what has several, and keeps the lines. */
  readonly respell?: (text: string) => string;
}

const raw = String.raw;
const QUOTED = raw`"(?<!\\.)(?:[^"\\\n]|\\.){0,2000}"|'(?<!\\.)(?:[^'\\\n]|\\.){0,2000}'`;
const BLOCK_COMMENT = raw`/\*[^]*?(?:\*/|$)`;
const COMMENT = raw`(//.*|${BLOCK_COMMENT})`;
/** Interpolated code, with one level of braces in it, and so with other templates. */
export const INTERPOLATION = raw`\$\{(?:[^{}]|\{[^{}]{0,400}\}){0,1000}\}`;
/** Once begun it matches, to the end of the text if need be: nothing is tried twice. */
const TEMPLATE = raw`\x60(?:${INTERPOLATION}|\\[^]?|[^\x60\\]){0,20000}\x60?`;
const PATTERN =
  raw`(?=/)(?<=(?:[(=,:!&|?[]|=>|\breturn)\s{0,80})/(?:[^/\\\n[]|\\.|\[(?:[^\]\\\n]|\\.){0,200}\]){1,500}/`;
const anyOf = (...patterns: string[]): RegExp => new RegExp(patterns.join("|"), "g");

const PYTHON: Language = {
  literals: anyOf(
    "(#.*)",
    raw`(?:\b[rbfuRBFU]{1,2})?(?:"""[^]*?(?:"""|$)|'''[^]*?(?:'''|$)|${QUOTED})`,
  ),
  optional: ";\\",
  hasTuples: true,
  indentation: /^[ \t]*/,
  respell: (text) =>
    text.replace(/\b(class \w+)\(\):/g, "$1:")
      .replace(/:(\s{1,80})\.\.\.(?=\r?$)/gm, ": ...$1"),
};

const JAVASCRIPT: Language = {
  literals: anyOf(COMMENT, QUOTED, TEMPLATE, PATTERN),
  optional: ";",
  respell: (text) =>
    text.replace(/(["'])(?<=[{,;\n][ \t]{0,80}.)([\w$]+)\1(?=\??:)/g, "$2")
      // These end a statement where a line does.
      .replace(/\b(return|yield)(?=[ \t]{0,80}[;}\r\n])/gm, "$1 undefined")
      .replace(/\b(new [\w.]+)\(\)/g, "$1")
      .replace(/([=:<(,]\s{1,80})[|&] /g, "$1"),
};

const CSS: Language = {
  literals: anyOf(`(${BLOCK_COMMENT})`, QUOTED),
  optional: ";",
  respell: (text) =>
    text.replace(/=(["'])([\w-]+)\1\]/g, "=$2]")
      .replace(/(?<![\w.#$/"'-])[A-Za-z][\w-]*|(?<=\d)[A-Za-z]+/g, (word) => word.toLowerCase())
      // In calc(), only with blanks about them are these operators.
      .replace(/[+-](?=\s)(?<=\bcalc\([^;{}]{0,200}\s.)/g, "_ $&")
      // The descendant combinator.
      .replace(/(?<=[\w\])&*])(?=\s{1,80}[.#:[][^;{}]{1,400}\{)/g, " _"),
};

const YAML: Language = {
  optional: "\\",
  respell: (text) => text.replace(/["']+/g, '"'),
  // A sequence may be indented or not, so its dashes count as indentation.
  indentation: /^ *(?:(?:- +)+|(?=[^\s#:][^\s:]*:(?:\s|$)))/,
};

const MARKDOWN: Language = {
  optional: ",;'\"\\",
  respell: (text) =>
    text.replace(/^[ \t>]*>|\\/gm, "")
      .replace(/^[ \t]*(?:(?:[-*_] ?){3,}|=+|-+)[ \t\r]*$/gm, "")
      .replace(/^[ \t]*\d+[.)](?= )/gm, "1.")
      .replace(/^[ \t]*[*+](?!\S)|-+/gm, "-")
      .replace(/\b_{1,3}|_{1,3}\b|[*|]|\((?!\))|(?<!\()\)|<(?=https?:)/g, " ")
      .replace(/>(?<=https?:\S{1,400})/g, "").replace(/`+/g, "`"),
};

const HTML: Language = {
  optional: ",;'\"\\",
  // End tags and slashes that may be left out.
  respell: (text) =>
    text.replace(/<[/!]?[A-Z][A-Z\d]*\b/g, (tag) => tag.toLowerCase())
      .replace(
        /<\/(?:li|p|t[dhr]|t(?:head|body|foot)|d[dt]|option|head|body|html)(\s*)>|\/(?=>)/g,
        "$1",
      ),
};

const BY_EXTENSION: readonly (readonly [RegExp, Language])[] = [
  [/\.pyi?$/, PYTHON],
  [/\.(?:[cm]?jsx?|json[c5]?)$/, JAVASCRIPT],
  // The members of a type are parted by either sign.
  [/\.[cm]?tsx?$/, { ...JAVASCRIPT, optional: ";," }],
  [/\.go$/, { literals: anyOf(COMMENT, QUOTED, "`[^`]*`"), optional: ";" }],
  [/\.(?:[ch](?:pp|xx)?|cc|cs|java|rs)$/, {
    literals: anyOf(COMMENT, raw`"(?:[^"\\]|\\[^]){0,2000}"?|'(?:[^'\\\n]|\\.\w{0,8})'`),
    optional: "\\",
  }],
  [/\.(?:s?css|less)$/, CSS],
  [/\.(?:html?|vue|svelte)$/, HTML],
  [/\.ya?ml$/, YAML],
  [/\.(?:mdx?|markdown)$/, MARKDOWN],
];

export const UNKNOWN: Language = { optional: ",;'\"\\" };

export const languageOf = (path: string): Language =>
  BY_EXTENSION.find(([extension]) => extension.test(path))?.[1] ?? UNKNOWN;
