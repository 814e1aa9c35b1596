/** Steps that the tests of shared tasks have in common. The branch's check compiles every C file. */
import assert from "node:assert/strict";

export const SUBMIT = "agentq submit --no-wait";
export const FIX = "echo 'int one;' > one.c";
/** Task 0 does not compile, and task 1 is stacked on it. */
export const BROKEN_STACK = `save One one.c; ${SUBMIT}; save Two two; ${SUBMIT}`;

/** The command that follows a phrase, as it is printed. */
export const hintAfter = (phrase: string, text: string): string =>
  new RegExp(`${phrase}.*?(agentq .*)`).exec(text)?.[1] ??
    assert.fail(`No "${phrase}" in:\n${text}`);

export const needsIn = async (agent): Promise<string[]> =>
  (await agent.json("status")).open.map(({ number, needs }) => `${number} ${needs}`);

/** Lands a change of the branch's `requires`, past the queue. */
export const requiring = (version: string): string =>
  `git pull -q; sed -i 's/"requires": "[0-9.]*"/"requires": "${version}"/' agentq.json; git commit -qam ${version}; git push -q`;

/** Enters a clone that has a state directory of its own, and makes it if it is new. */
export const container = (name: string, url: string, flags = "--depth 1"): string =>
  `export AGENTQ_STATE=~/${name}.state; test -d ~/${name} || agentq clone ${url} ~/${name} ${flags} --quiet >/dev/null; cd ~/${name}`;

/** Returns a function that gives every commit of a script the present second as its date. */
export function withFixedDate(): (script: string) => string {
  const now = `"${Math.floor(Date.now() / 1000)} +0000"`;
  return (script) => `export GIT_AUTHOR_DATE=${now} GIT_COMMITTER_DATE=${now}; ${script}`;
}
