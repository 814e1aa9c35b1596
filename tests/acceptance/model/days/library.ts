/** The one file that all tasks of a day change, and how an agent resolves a conflict in it. */
import assert from "node:assert/strict";

export const LIBRARY = "src/library.js";

const [OLD, NEW] = ["helperOld", "helperNew"];

/** Fails if a function calls the helper by a name that it no longer has. */
export const CHECK = `test "$(grep -o 'helper[A-Z][a-z]*' ${LIBRARY} | sort -u | wc -l)" = 1`;

/** What each function returns, in the order of the file. */
type Functions = [name: string, value: string][];

const FUNCTION = /^export function (\w+)\(x\) \{\n {2}return (.*);\n\}\n/gm;
const CONFLICT = /^<{7}.*\n([^]*?)(?:^\|{7}[^]*?)?^={7}\n([^]*?)^>{7}.*\n/gm;

const print = (functions: Functions): string =>
  functions.map(([name, value]) => `export function ${name}(x) {\n  return ${value};\n}\n`)
    .join("\n");

function parse(text: string): Functions {
  assert.equal(text.replace(FUNCTION, "").trim(), "", `The library is broken:\n${text}`);
  return [...text.matchAll(FUNCTION)].map(([, name, value]) => [name, value]);
}

export const START = print([[OLD, "x"], ["greet", '"hello"'], ["first", `${OLD}(x)`]]);

/** Each task has a word such as `w3`. It names the new function, or joins the greeting. */
export const EDITS = {
  append: (text: string, word: string) => print([...parse(text), [word, `x.${word}_`]]),
  call: (text: string, word: string) =>
    print([...parse(text), [word, `${text.includes(NEW) ? NEW : OLD}(x.${word}_)`]]),
  greet: (text: string, word: string) => text.replace(/"hello[^"]*/, `$& ${word}`),
  rename: (text: string) => text.replaceAll(OLD, NEW),
};

export const followRename = (text: string): string =>
  text.includes(`function ${NEW}`) ? EDITS.rename(text) : text;

/** What the file says, whatever its order. Only the helper's definition shows the rename, because callers follow it. */
export const factsIn = (text: string): string[] =>
  parse(text).flatMap(([name, value]) =>
    name === "greet"
      ? value.slice(1, -1).split(" ")
      : [`${name} returns ${value.replace(NEW, OLD)}`]
  );

/** For each conflict, the words that only one side has. */
export function disputesIn(text: string): string[][] {
  return [...text.matchAll(CONFLICT)].map(([, ...sides]) => {
    const [ours, theirs] = sides.map((side) => new Set(side.match(/\b(?:w\d+|helper\w+)\b/g)));
    return [...ours.symmetricDifference(theirs)];
  });
}

/** Keeps each function and each word of the greeting once. */
export function keepBothSides(text: string, isOursFirst: boolean): string {
  const sides = ["$1", "$2"].map((side) => parse(text.replace(CONFLICT, side)));
  const [first, second] = isOursFirst ? sides : sides.toReversed();
  const kept = new Map(first);
  const names = [...kept.keys()];
  let next = names.length;
  for (const [name, value] of second.toReversed()) {
    if (!kept.has(name)) names.splice(next, 0, name);
    next = names.indexOf(name);
    if (name === "greet") {
      const words = [kept.get(name), value].flatMap((one) => one.slice(1, -1).split(" "));
      kept.set(name, `"${[...new Set(words)].join(" ")}"`);
    } else if (!kept.has(name) || value.includes(NEW)) kept.set(name, value);
  }
  return print(names.map((name) => [name, kept.get(name)]));
}
