/**
 * The compare-and-swap push to an origin on disk, in the same order as git's receive-pack:
 *
 *   old values match? ──no──▶ lost
 *     │ yes
 *   receive.* settings ──no──▶ refused
 *     │
 *   without hooks:  lock refs and compare ─▶ store objects durably ─▶ move refs
 *   with hooks:     objects into quarantine ─▶ pre-receive ─▶ update, each ref ─▶ lock refs and compare
 *                   ─▶ objects out of quarantine, durably ─▶ reference-transaction prepared ─▶ move refs
 *     │
 *   reference-transaction committed, post-receive, post-update: these cannot refuse the push
 *
 * Nothing is visible before the first rename. A push that ends earlier leaves no objects, except with reftable,
 * where they are stored before the lock is taken.
 */
import { throwIfAborted } from "../../../platform/clock.ts";
import { showLife } from "../../../platform/process/liveness.ts";
import type { GitConfig } from "../../config/config.ts";
import { tidyPacks } from "../../pack/pack-tidy.ts";
import { readRefUncached } from "../../refs/refs.ts";
import { stackSettings } from "../../refs/reftable/write.ts";
import type { Repository } from "../../repository/repository.ts";
import { sharedBits, sharedRepositoryMode } from "../../repository/shared-repository.ts";
import type { ObjectReader, PushOptions, PushOutcome, RefUpdate } from "../../types.ts";
import { type HeldRepository, holdRepository, type Place } from "./hold.ts";
import { hookHost, runHook } from "./hooks.ts";
import { incomingObjects } from "./incoming.ts";
import { releaseOrphans } from "./keep.ts";
import { buryDead, endLife } from "./orphans.ts";
import { newLockText } from "./ref-lock.ts";
import { movedRefs, type PreparedRefs, prepareRefs, type RefHost } from "./ref-transaction.ts";
import { hasUnreleased } from "./unreleased.ts";
import { checkUpdates, vetPush } from "./vet.ts";
import { formatOf } from "../../objects/object-format.ts";
import { wantsReflog } from "../../refs/reflog.ts";
import { hasHook, type HookHost } from "./hook-files.ts";

const REFUSING_HOOKS = ["pre-receive", "update", "reference-transaction"];

/**
 * See {@link PushOutcome}. If the origin is moved or replaced during the push, nothing becomes visible or is
 * left in it. If that happens after the refs began to move, the outcome is unknown.
 * @param origin the repository that was opened at `place`
 * @throws `origin-unreachable`, `repository-foreign`, `ref-locked`, `object-missing`, `io-error`,
 * `commit-uncertain`, `interrupted`
 */
export async function pushToFile(
  origin: Repository,
  place: Place,
  updates: readonly RefUpdate[],
  from: ObjectReader,
  options: PushOptions,
): Promise<PushOutcome> {
  throwIfAborted(options.signal);
  checkUpdates(updates);
  const held = holdRepository(origin, place);
  try {
    return await pushToHeld(origin, held, updates, from, options);
  } catch (error) {
    throw held.named(error);
  } finally {
    held.close();
  }
}

async function pushToHeld(
  origin: Repository,
  held: HeldRepository,
  updates: readonly RefUpdate[],
  from: ObjectReader,
  options: PushOptions,
): Promise<PushOutcome> {
  const said: string[] = [];
  /** A refusal is final, so check that it did not come from a repository that replaced ours. */
  const refuse = (reason: string, culprit?: string): PushOutcome => {
    held.check();
    return refused(updates, held.named(reason), said.join(""), culprit);
  };
  const vetted = vetPush(origin, held, updates, from, options);
  if (vetted.status === "lost") return lost(vetted.refs);
  if (vetted.status === "refused") return refuse(vetted.reason, vetted.culprit);

  const { config, list, objects } = vetted;
  const hooks = await hookHost(origin, held, config);
  const guarded = REFUSING_HOOKS.some((name) => hasHook(hooks, name));
  const sharedMode = sharedRepositoryMode(config);
  const { commonDir, packDirectory } = held;
  const share = (mode: number) => sharedMode ? sharedBits(mode, sharedMode) : mode;
  const life = showLife(commonDir, share);
  const incoming = incomingObjects(held, objects, list, {
    shown: origin.objects.directory,
    sharedMode,
    keep: newLockText(life).text,
  });
  let prepared: PreparedRefs | null = null;
  let failed = false;
  let tidied = false;

  /** Runs a hook that may refuse, and returns the reason if it does. */
  const ask = async (
    name: string,
    request: { args?: readonly string[]; input?: string; env?: Readonly<Record<string, string>> },
  ): Promise<string | null> => {
    const outcome = await runHook(hooks, name, { ...request, signal: options.signal });
    said.push(outcome?.output ?? "");
    held.check();
    return outcome?.problem ?? null;
  };

  try {
    // `ready` may be slow, so it runs before any lock is taken.
    await options.ready?.();
    held.check();
    if (guarded) {
      const declined = await ask("pre-receive", { input: lines(updates), env: incoming.isolate() });
      if (declined) return refuse(declined);
      if (hasHook(hooks, "update")) {
        // Git takes the objects out of quarantine before it runs this hook.
        incoming.admit();
        for (const { ref, old, new: oid } of updates) {
          const no = await ask("update", { args: [ref, old ?? formatOf(oid).zero, oid] });
          if (no) return refuse(no, ref);
        }
      }
    }
    // With reftable, the lock stops every other writer, and git waits only 100 ms for it.
    if (held.refStorage === "reftable" && movedRefs(commonDir, updates).length === 0) {
      incoming.settle();
    }
    const refs = { ...refHost(origin, held, config, sharedMode), objects };
    const preparation = await prepareRefs(refs, updates, { signal: options.signal, life });
    if (preparation.status === "lost") return lost(preparation.refs);
    if (preparation.status === "conflict") {
      return refuse(`can't be created: ${preparation.reason}`, preparation.ref);
    }
    prepared = preparation;
    held.check();
    incoming.settle();
    if (guarded) {
      const input = lines(updates);
      const no = await ask("reference-transaction", { args: ["prepared"], input });
      if (no) {
        prepared.release();
        prepared = null;
        const aborted = await runHook(hooks, "reference-transaction", { args: ["aborted"], input });
        said.push(aborted?.output ?? "");
        return refuse(no);
      }
    }
    throwIfAborted(options.signal);
    held.check();
    const transaction = prepared;
    prepared = null;
    const half = transaction.commit();
    if (half) {
      const { throwIfUnsynced } = await import("./unsynced.ts");
      if (half.moved === updates.length) throwIfUnsynced(origin.commonDir, held.named(half.cause));
      return {
        status: "unknown",
        message: `${half.moved} of ${updates.length} refs moved before writing failed`,
        cause: held.named(half.cause),
      };
    }
    buryDead(commonDir, packDirectory, life);
  } catch (error) {
    failed = true;
    throw error;
  } finally {
    try {
      prepared?.release();
      incoming.close();
      tidied = !failed && !hasUnreleased();
    } catch {
      // A failed cleanup does not change the outcome. A later push finishes it.
    } finally {
      if (life) endLife(life, commonDir, packDirectory, tidied);
    }
  }
  try {
    held.check();
  } catch (cause) {
    // The refs moved in the held repository, but its path may now lead to another.
    return { status: "unknown", message: (cause as Error).message, cause };
  }
  const areGone = () =>
    updates.every(({ ref, old }) => old === null && readRefUncached(held, ref) === null);
  if (await runAfterHooks(hooks, updates) && areGone()) {
    const { notKept } = await import("../protocol/shown.ts");
    return notKept(updates.map(({ ref }) => ref));
  }
  try {
    if (list.length > 0) {
      releaseOrphans(packDirectory, commonDir);
      tidyPacks(packDirectory, sharedMode, origin.objects.format);
    }
  } catch {
    // The push is complete. The next one will report a disk error.
  }
  return { status: "won" };
}

function refHost(
  origin: Repository,
  held: HeldRepository,
  config: GitConfig,
  sharedMode: number,
): RefHost {
  return {
    commonDir: held.commonDir,
    refsDirectory: held.refsDirectory,
    sharedMode,
    ...held.refStorage === "reftable" && stackSettings(config),
    logs: (ref) => wantsReflog({ bare: origin.bare, config }, ref),
    identity: () => {
      const clean = (text: string | null) => text?.replace(/[<>\n\0]/g, "").trim();
      const name = clean(config.get("user.name")) || "agentq";
      return `${name} <${clean(config.get("user.email")) || "agentq@localhost"}>`;
    },
  };
}

const lines = (updates: readonly RefUpdate[]) =>
  updates.map(({ ref, old, new: oid }) => `${old ?? formatOf(oid).zero} ${oid} ${ref}\n`).join("");

/** Runs the notification hooks, whose exit status is ignored. Returns true if any ran. */
async function runAfterHooks(hooks: HookHost, updates: readonly RefUpdate[]): Promise<boolean> {
  const input = lines(updates);
  return [
    await runHook(hooks, "reference-transaction", { args: ["committed"], input }),
    await runHook(hooks, "post-receive", { input }),
    await runHook(hooks, "post-update", { args: updates.map(({ ref }) => ref) }),
  ].some((outcome) => outcome !== null);
}

function lost(refs: readonly string[]): PushOutcome {
  return { status: "lost", message: `${refs.join(", ")} moved meanwhile`, refs };
}

/** `culprit` is the refused ref (default: all). The push is atomic, so the others do not move either. */
function refused(
  updates: readonly RefUpdate[],
  reason: string,
  remoteOutput: string,
  culprit?: string,
): PushOutcome {
  return {
    status: "refused",
    message: culprit ? `${culprit}: ${reason}` : reason,
    remoteOutput,
    refs: updates
      .filter(({ ref }) => culprit === undefined || ref === culprit)
      .map(({ ref }) => ({ ref, reason })),
  };
}
