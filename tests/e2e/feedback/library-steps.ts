/** Shell steps on one file, `lib.js`. Appended functions merge by name, and edits of its message conflict. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { withWorld } from "../submit/world.ts";

export const SUBMIT = "agentq submit --no-wait";
export const LIBRARY = 'export function message() {\n  return "full";\n}\n\n' +
  "export function first() {\n  return 1;\n}\n";

export const append = (name: string): string =>
  `printf '\\nexport function ${name}() {\\n  return "${name}";\\n}\\n' >> lib.js`;
export const reword = (word: string): string => `sed -i 's/"full/& ${word}/' lib.js`;
export const add = (name: string): string => `${append(name)}; ${SUBMIT} -m ${name}`;
export const say = (word: string): string => `${reword(word)}; ${SUBMIT} -m ${word}`;

/** Replaces the first conflict, which has to be the message. */
export const resolveAs = (words: string): string =>
  `sed -i '2,/^>>>>>>>/c\\  return "full ${words}";' lib.js`;

export const offerIn = (text: string): string =>
  /run (agentq reopen \d+ --with \d+.*)/.exec(text)?.[1] ?? assert.fail(text);

/** The message, and the names of the appended functions. */
export function outline(text: string): string[] {
  assert.doesNotMatch(text, /^[<=>]{7}/m);
  return [...text.matchAll(/return "(.*)"/g)].map((match) => match[1]);
}

export function assertOnlyMessageConflicts(text: string): void {
  const conflicts = text.match(/^<{7}[^]*?^>{7}/gm) ?? [];
  assert.equal(conflicts.length, 1, text);
  assert.doesNotMatch(conflicts[0], /function/);
}

export function withLibrary(body) {
  return withWorld(async (world) => {
    const { ada, ben, origin } = world;
    await ben(`printf '%s' '${LIBRARY}' > lib.js; save Library; git push -q`);
    await ada("git pull -q");
    await body({ ...world, landed: () => outline(git(origin, "show", "main:lib.js")) });
  });
}
