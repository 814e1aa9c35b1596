/**
 * Downloads a branch's whole history into a private repository that has only its newest commits. That can take minutes,
 * so a detached run does it before its checks, and a short call can leave meanwhile.
 *
 *   missing ── a run downloads it ──────────────────────────▶ complete
 *      └────── the run fails to ──▶ the next lander does it ─────▲
 *
 * A lander can do what a run cannot: ask for a passphrase, and report an error with its code and hint.
 */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { AgentqError } from "../../../errors.ts";
import { shallowBoundary } from "../../../git/history/boundary.ts";
import { BACKFILLED } from "../../../git/refs/fetched-refs.ts";
import { updateRef } from "../../../git/refs/ref-update.ts";
import { openRepository, type Repository } from "../../../git/repository/repository.ts";
import { openOrigin } from "../../../git/transport/origin.ts";
import type { Oid, Origin } from "../../../git/types.ts";
import { takeWorktreeLock, watchSilence } from "../../../git/worktree/worktree-lock.ts";
import { systemClock } from "../../../platform/clock.ts";

/** What another process needs for the download. It holds credentials, so it must never be stored. */
export interface HistoryDownload {
  /** The private repository. */
  readonly directory: string;
  /** The clone whose settings apply. */
  readonly clone: string | null;
  readonly remote: string;
  /** Where `remote` must lead. */
  readonly url: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly tip: Oid;
  readonly tags: readonly Oid[];
}

const LOCK = "agentq-history";
const FAILED = "agentq-history-failed";
const POLL_MS = 200;

export const hasFullHistory = ({ refs }: Repository): boolean => refs.get(BACKFILLED) !== null;

export const canRunDownload = ({ commonDir }: Repository): boolean =>
  !existsSync(join(commonDir, FAILED));

/**
 * Downloads everything that `tip` reaches, unless another process has done so. Its history must be cut off here.
 * @throws `object-missing`, and the errors of a fetch
 */
export async function downloadHistory(
  repository: Repository,
  origin: Origin,
  tip: Oid,
  signal: AbortSignal,
): Promise<void> {
  const { commonDir, objects, refs } = repository;
  const silence = watchSilence(commonDir, systemClock);
  let lock = takeWorktreeLock(commonDir, LOCK);
  while (lock === null) {
    if (!silence.breakSilent(LOCK)) await systemClock.sleep(POLL_MS, signal);
    lock = takeWorktreeLock(commonDir, LOCK);
  }
  try {
    objects.refresh();
    const last = refs.get(BACKFILLED);
    await origin.fetch([tip], objects, { refetch: true, haves: last ? [last] : [], signal });
    // Such a fetch does not throw if the server refuses it.
    if (shallowBoundary(objects, [tip]).length > 0) {
      throw new AgentqError("object-missing", `${origin.url} did not send the history of ${tip}.`, {
        hint: "Check that git fetch --unshallow works, and run git fsck in the origin.",
      });
    }
    updateRef(repository, { ref: BACKFILLED, new: tip });
  } finally {
    lock.release();
  }
}

/** Downloads the history and the tags in a run. Returns false if the lander must do that instead. */
export async function downloadInRun(
  { directory, clone, remote, url, env, tip, tags }: HistoryDownload,
  signal: AbortSignal,
): Promise<boolean> {
  const repository = openRepository(directory);
  let [settings, origin]: [Repository?, Origin?] = [];
  try {
    settings = clone === null ? undefined : openRepository(clone);
    origin = await openOrigin(remote, { repository: settings, env });
    if (origin.url === url) {
      await downloadHistory(repository, origin, tip, signal);
      const missing = tags.filter((oid) => !repository.objects.has(oid));
      await origin.fetch(missing, repository.objects, {
        haves: [tip],
        ...repository.objects.isPartial && { filter: "blob:none" },
        signal,
      });
      return true;
    }
  } catch {
    // If the cause lasts, the lander meets it too and reports it.
    signal.throwIfAborted();
  } finally {
    for (const opened of [origin, settings, repository]) opened?.close();
  }
  writeFileSync(join(directory, FAILED), "");
  return false;
}
