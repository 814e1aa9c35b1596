/** Generates `docs/internals/crash-points.md` by running each operation on the simulated disk. */
import { STORE_SITES, type StoreSite } from "../../src/store/sites.ts";
import { allowedStates, type Base, complete, freshDisk, populatedBase } from "./crash.ts";
import {
  FAILING,
  INIT,
  type Operation,
  OPERATIONS,
  OTHER_INITS,
  OTHER_OPERATIONS,
  THOROUGH_GC,
} from "./operations.ts";

const HEAD = `# Crash points of the store

This page lists every write and sync of each [store](store.md) operation, and the state that a crash at
that point leaves. \`bun scripts/crash-points.ts\` generates it, and a test fails if it is out of date.

The tests crash each operation on a simulated disk before every step and after the last one. They try
each crash three ways: with unsynced data kept (a killed process), lost, and partly written (a power
failure). A new process then opens the store. In every case, all payloads that the state refers to are
intact, nothing else is delivered, and garbage collection removes all leftover files.

The last column is the state after a crash just **before** that step. "Old" is the state before the
operation, and "new" is the state after it.

`;

const FOUND = {
  old: "old",
  new: "new",
  "old,new": "old or new",
} as const;

/** All operations that the crash tests cut, by name. */
export function everyOperation(): [name: string, operation: Operation, init: boolean][] {
  return [
    ["init", INIT, true],
    ...Object.entries(OTHER_INITS).map(([name, one]) => [name, one, true] as const),
    ...Object.entries(OPERATIONS).map(([name, one]) => [name, one, false] as const),
    ...Object.entries(OTHER_OPERATIONS).map(([name, one]) => [name, one, false] as const),
    ["a transaction that fails", FAILING, false] as const,
    ["gc of all crash leftovers", THOROUGH_GC, false] as const,
  ].map(([name, one, init]) => [name, one, init] as [string, Operation, boolean]);
}

/** The document, and the sites that are in it. */
export async function crashTable(): Promise<{ text: string; sites: Set<string> }> {
  let text = HEAD;
  const sites = new Set<string>();
  for (const [name, operation, init] of everyOperation()) {
    const base: Base = init ? { disk: freshDisk(), tokens: 1, init: true } : await populatedBase();
    const run = await complete(base, operation);
    text += `## ${name}\n\n| Step | Call site | Kind | State after a crash |\n|---|---|---|---|\n`;
    run.steps.forEach(({ site }, index) => {
      sites.add(site);
      const kind = STORE_SITES[site as StoreSite] ?? "unregistered";
      text += `| ${index + 1} | \`${site}\` | ${kind} | ${found(init, run, index)} |\n`;
    });
    text += `| | end | | ${found(init, run, run.steps.length)} |\n\n`;
  }
  return { text: `${text.trimEnd()}\n`, sites };
}

function found(
  init: boolean,
  run: Parameters<typeof allowedStates>[0],
  done: number,
): string {
  if (init) {
    return done === run.steps.length ? "complete" : "absent, partial or complete";
  }
  return FOUND[allowedStates(run, done).join() as keyof typeof FOUND];
}
