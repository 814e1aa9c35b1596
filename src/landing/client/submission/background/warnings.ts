/** Keeps a detached waiter's warnings for a worktree's next `submit` or `wait`. Each line of the file is one warning in JSON. */
import fs from "node:fs";
import { join } from "node:path";
import { attempt } from "../../../../errors.ts";
import * as z from "zod/mini";
import { errnoOf } from "../../../../platform/fs/durable.ts";
import { temporaryPath } from "../../../../platform/fs/temporary.ts";
import { hash } from "../../../../platform/hash.ts";
import type { Context } from "../../call/context.ts";
import { stateOrNull } from "../../call/session.ts";

const MAX_KEPT = 50;

const pathOf = (state: string, gitDir: string): string =>
  join(state, "waiters", `warnings-${hash("sha256", fs.realpathSync(gitDir)).slice(0, 16)}`);

function readWarnings(path: string): string[] {
  return fs.readFileSync(path, "utf8").split("\n").flatMap((line) =>
    attempt(() => z.string().parse(JSON.parse(line))) ?? []
  );
}

/** A warning that cannot be written is dropped, because it must not stop a landing. */
export function keepWarning(state: string, gitDir: string, text: string): void {
  try {
    const path = pathOf(state, gitDir);
    const kept = fs.existsSync(path) ? readWarnings(path) : [];
    if (kept.includes(text) || kept.length >= MAX_KEPT) return;
    fs.appendFileSync(path, `${JSON.stringify(text)}\n`, { mode: 0o600 });
  } catch (error) {
    if (errnoOf(error) === null) throw error;
  }
}

/** Gives this worktree's warnings to the caller, and forgets them. */
export function relayWaiterWarnings(context: Context): void {
  const [state, clone] = [stateOrNull(context), context.repositoryOrNull()];
  if (state === null || clone === null) return;
  try {
    const path = pathOf(state, clone.gitDir);
    if (!fs.existsSync(path)) return;
    // A warning that arrives meanwhile goes into a new file.
    const taken = temporaryPath(join(state, "waiters"), "warnings-");
    fs.renameSync(path, taken);
    for (const text of readWarnings(taken)) context.progress.warn(text);
    fs.rmSync(taken);
  } catch (error) {
    if (errnoOf(error) === null) throw error;
  }
}
