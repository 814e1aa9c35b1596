/**
 * Detects refs that a server accepts but hides from readers (`uploadpack.hideRefs`). A queue must read what it
 * pushes, so a push that creates such a ref is refused.
 *
 *   won, refs created ──▶ read them ── all visible ──────────────────────────────▶ won
 *                          │ invisible for `shownMs`, but git-receive-pack lists it
 *                          └──▶ deleted again ───────────────────────────────────▶ refused
 *                          nothing lists it: the server did not keep it ─────────▶ refused
 *   refused, refs to create ──▶ git-receive-pack lists one that is invisible ────▶ refused as hidden
 *
 * This cannot be known before the first ref exists. The wait allows for lagging replicas and caches.
 */
import { abortReason, systemClock } from "../../../platform/clock.ts";
import type {
  ObjectReader,
  Oid,
  Origin,
  PushOptions,
  PushOutcome,
  RefUpdate,
} from "../../types.ts";
import { formatOf } from "../../objects/object-format.ts";

export interface ShownWire {
  readonly refs: Origin["refs"];
  /** A fresh advertisement from git-receive-pack, or null if it lists nothing. */
  listed(signal?: AbortSignal): Promise<ReadonlyMap<string, Oid> | null>;
  /** One push. A ref whose new value is the zero id is deleted. */
  push(
    updates: readonly RefUpdate[],
    objects: ObjectReader,
    options: PushOptions,
  ): Promise<PushOutcome>;
}

/** How long a new ref may be missing from the advertisement. `wait` allows the same. */
const SHOWN_MS = 10_000;

const REASON =
  "the server accepts this ref but hides it from readers (uploadpack.hideRefs, or transfer.hideRefs with an exception for pushes)";
const ASK =
  "Ask the server's administrator to unhide these refs (see git config --get-all uploadpack.hideRefs), " +
  "or keep the queue in branches: --namespace refs/heads/agentq.";

const STATES = {
  there:
    "The ref exists on the server. Earlier tickets and results will appear once it is visible.",
  undone: "Nothing was changed.",
  left: "The pushed ref could not be deleted, so the administrator must remove it.",
};

/** The refusal for refs that are hidden from readers. */
export function hiddenFromReaders(
  refs: readonly string[],
  state: keyof typeof STATES = "there",
): PushOutcome {
  return {
    status: "refused",
    message: `${refs[0]}: ${REASON}`,
    remoteOutput: "",
    refs: refs.map((ref) => ({ ref, reason: REASON })),
    hint: `${ASK} ${STATES[state]}`,
  };
}

/** The refusal for refs that the server reported as created but does not have. */
export function notKept(refs: readonly string[]): PushOutcome {
  const reason = "the server reported creating this ref, but it does not exist";
  return {
    status: "refused",
    message: `${refs[0]}: ${reason}`,
    remoteOutput: "",
    refs: refs.map((ref) => ({ ref, reason })),
    hint: "A hook or a mirror may be deleting refs outside refs/heads and refs/tags. " +
      "Ask the server's administrator, or keep the queue in branches: --namespace refs/heads/agentq.",
  };
}

/**
 * Pushes, and refuses the push if readers cannot see the refs that it creates.
 * @throws what `wire.push` throws
 */
export async function pushShown(
  wire: ShownWire,
  updates: readonly RefUpdate[],
  objects: ObjectReader,
  options: PushOptions,
  shownMs = SHOWN_MS,
): Promise<PushOutcome> {
  const outcome = await wire.push(updates, objects, options);
  if (options.dryRun && outcome.status === "lost") {
    const listed = await wire.listed(options.signal);
    const there = updates.map(({ ref }) => ref).filter((ref) => listed?.has(ref));
    const hidden = there.length === 0
      ? []
      : (await unseen(wire, there, shownMs, options.signal)).hidden;
    return hidden.length > 0 ? hiddenFromReaders(hidden) : outcome;
  }
  const made = updates.filter(({ old }) => old === null).map(({ ref }) => ref);
  if (made.length === 0) return outcome;
  const { signal } = options;
  if (outcome.status === "refused") {
    // The report stands even if the follow-up request fails.
    const hidden = await unseen(wire, made, 0, signal).then((of) => of.hidden, () => []);
    return hidden.length > 0 ? hiddenFromReaders(hidden) : outcome;
  }
  // A push that also moved existing refs cannot be undone, and those refs were visible.
  if (outcome.status !== "won" || made.length < updates.length) return outcome;
  let hidden: string[], absent: string[];
  try {
    ({ hidden, absent } = await unseen(wire, made, shownMs, signal));
  } catch (cause) {
    if (!signal?.aborted) return outcome;
    return { status: "unknown", message: "interrupted before the push could be confirmed", cause };
  }
  if (absent.length === made.length) return notKept(absent);
  if (hidden.length === 0) return outcome;
  const undo = updates.map((update) => ({
    ...update,
    old: update.new,
    new: formatOf(update.new).zero,
  }));
  const undone = await wire.push(undo, objects, options).catch(() => null);
  return hiddenFromReaders(hidden, undone?.status === "won" ? "undone" : "left");
}

/** The `refs` that readers do not see within `forMs`: `hidden` if git-receive-pack lists them, else `absent`. */
async function unseen(
  wire: ShownWire,
  refs: readonly string[],
  forMs: number,
  signal: AbortSignal | undefined,
): Promise<{ hidden: string[]; absent: string[] }> {
  const end = systemClock.monotonic() + forMs;
  for (let pause = 100;; pause = Math.min(2 * pause, 2_000)) {
    if (signal?.aborted) throw abortReason(signal);
    const seen = (await wire.refs(refs, signal)).refs;
    const missing = refs.filter((ref) => !seen.has(ref));
    if (missing.length === 0) return { hidden: [], absent: [] };
    const left = end - systemClock.monotonic();
    if (left <= 0) {
      const listed = await wire.listed(signal);
      return {
        hidden: missing.filter((ref) => listed?.has(ref)),
        absent: missing.filter((ref) => listed?.has(ref) === false),
      };
    }
    await systemClock.sleep(Math.min(pause, left), signal);
  }
}
