/**
 * A check must not fail because we chose to make the private repository partial. Its git fetches old blobs as it
 * reads them; where it can't, the lander fetches all of them beforehand.
 */
import { isAgentqError } from "../errors.ts";
import type { ConfigEntry } from "../git/config-file.ts";
import { enumerate } from "../git/enumerate.ts";
import { BACKFILLED } from "../git/fetched-refs.ts";
import { pacer } from "../git/pacer.ts";
import { updateRef } from "../git/ref-update.ts";
import type { Repository } from "../git/repository.ts";
import type { Oid } from "../git/types.ts";
import { runCommand } from "../platform/process.ts";
import { shellWord } from "../store/shell-word.ts";
import { checkEnvironment } from "./check-environment.ts";
import { isInstalled } from "./sandbox.ts";
import type { WorkingObjects } from "./working-objects.ts";

/** Blobs in one request, as for `git backfill`. */
const BATCH = 50_000;
const PROBE_MS = 30_000;

/** Whether git gets through to `remote` with no more than a check in `cwd` is given. True where there is no git to fail. */
export async function gitCanFetch(
  cwd: string,
  remote: string,
  settings: readonly ConfigEntry[],
  signal: AbortSignal,
): Promise<boolean> {
  if (!isInstalled("git")) return true;
  if (process.env.GIT_NO_LAZY_FETCH) return false;
  // It lists no refs and writes nothing, and needs protocol 2, as fetching a blob does.
  const command = `git fetch --negotiate-only --negotiation-tip=HEAD -- ${shellWord(remote)}`;
  const env = { ...checkEnvironment(process.env, settings), GIT_TERMINAL_PROMPT: "0" };
  return (await runCommand(command, { cwd, env, signal, timeoutMs: PROBE_MS })).exit === 0;
}

/** Brings every blob in the history of `commit` into `repository`, which has its commits and trees. */
export async function backfill(
  repository: Repository,
  objects: WorkingObjects,
  commit: Oid,
  signal: AbortSignal,
): Promise<void> {
  const last = repository.refs.get(BACKFILLED);
  const pause = pacer(signal);
  const blobs: Oid[] = [];
  const all = enumerate(objects, [commit], last ? [last] : [], undefined, repository.shallow);
  for (const { oid, type } of all) {
    if (type === "blob" && blobs.push(oid) === BATCH) await objects.ensure(blobs.splice(0), signal);
    await pause();
  }
  await objects.ensure(blobs, signal);
  try {
    updateRef(repository, { ref: BACKFILLED, new: commit });
  } catch (error) {
    // Without the ref the next walk is only longer.
    if (!isAgentqError(error, "ref-locked")) throw error;
  }
}
