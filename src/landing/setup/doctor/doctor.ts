/**
 * The checks behind `agentq doctor`. This file tests whether an origin can host a landing queue.
 * `client/commands/doctor/` checks the local side.
 */
import { spell } from "../../../advice/spell.ts";
import { isAgentqError } from "../../../errors.ts";
import type { Origin } from "../../../git/types.ts";
import { systemClock } from "../../../platform/clock.ts";
import { readControl } from "../../queue/lease/control.ts";
import { type BranchCheckOptions, branchChecks, configForHost } from "./branch.ts";
import { type Check, check, failed } from "./check.ts";
import { dryRunCheck } from "./dry-run.ts";
import { pushCheck, type PushCheckOptions } from "./push.ts";
import type { BranchConfig } from "../../settings/branch-config.ts";
import type { Caller } from "../../lander/hosts/connect.ts";
import { holderOf } from "../../queue/lease/held-lock.ts";
import type { LanderLiveness } from "../../queue/lease/lander-liveness.ts";
import { lockLost, openQueue, type Queue, type Snapshot } from "../../queue/chain/snapshot.ts";
import { RECENT_ENTRIES, weaveWarning } from "../../queue/lease/weave.ts";
import { refusedOf } from "../../reports/documents/status.ts";
import { describeProcess } from "../../queue/chain/process-name.ts";

export interface OriginDoctorOptions extends PushCheckOptions, BranchCheckOptions {
  /** False skips the checks that write to the origin. */
  readonly push: boolean;
  /** See {@link Queue.remote}. */
  readonly remote?: string;
  /** Tells whether a lander that ran on this machine is still alive. */
  readonly signs?: (queue: Queue) => LanderLiveness | undefined;
  /** Gives access to the host's API. Without it, the host's rules are not checked. */
  readonly caller?: Caller;
  /** Called once the queue has been read. */
  readonly onOpened?: (queue: Queue, snapshot: Snapshot) => void;
}

/** Checks an origin, from reachability to write access. Problems are returned as checks and are not thrown. */
export async function examineOrigin(
  open: () => Promise<Origin>,
  options: OriginDoctorOptions,
): Promise<Check[]> {
  let opened: { queue: Queue; snapshot: Snapshot };
  let origin: Origin | undefined;
  const began = systemClock.monotonic();
  try {
    origin = await open();
    opened = await openQueue(origin, options);
  } catch (error) {
    options.signal?.throwIfAborted();
    return unopened(origin, error);
  }
  const { queue, snapshot } = opened;
  options.onOpened?.(queue, snapshot);
  const took = Math.round(systemClock.monotonic() - began);
  const { checks: locks, locked } = await lockChecks(queue, options);
  const holder = holderCheck(queue, snapshot, options);
  const config = await configForHost(queue, snapshot, options);
  const checks = [
    check("origin", "ok", `${origin.url} is reachable over ${origin.kind} (${took} ms)`),
    ...ownerCheck(origin),
    ...await protocolCheck(origin, options.signal),
    ...locks,
    ...await branchChecks(queue, snapshot, options),
    ...await maybeHost(queue, snapshot, config, options),
    await queueCheck(queue, snapshot, options.signal),
    ...holder,
    ...await weaveCheck(queue, snapshot, options.signal),
  ];
  const push = await maybePush(queue, snapshot, locked, options);
  if (!options.push || push.status === "fail" || snapshot.tip === null) return [...checks, push];
  return [
    ...checks,
    push,
    await dryRunCheck(queue, { ...snapshot, tip: snapshot.tip }, options.signal, !!config?.hosted),
  ];
}

async function maybeHost(
  { origin, names }: Queue,
  { tip }: Snapshot,
  config: BranchConfig | null,
  { caller, push }: OriginDoctorOptions,
): Promise<Check[]> {
  if (!caller || tip === null || config === null) return [];
  if (origin.kind === "file" && config.hosted === null) return [];
  const { hostChecks } = await import("./host.ts");
  return await hostChecks(caller, { branch: names.branchName, tip, config, push });
}

async function weaveCheck(
  queue: Queue,
  snapshot: Snapshot,
  signal?: AbortSignal,
): Promise<Check[]> {
  const warning = await weaveWarning(queue, snapshot, signal, RECENT_ENTRIES);
  const hint = "Use only agentq on this queue, or give each tool its own --namespace.";
  return warning === null ? [] : [check("weave", "warn", warning, hint)];
}

function holderCheck(queue: Queue, { lock }: Snapshot, { signs }: OriginDoctorOptions): Check[] {
  const holder = holderOf(lock);
  const life = holder === null ? null : signs?.(queue)?.ask(holder);
  if (life !== "gone" && life !== "left") return [];
  return [check(
    "lock",
    "warn",
    `the lock's holder, ${describeProcess(holder!)}, ran on this machine and ${
      life === "gone" ? "is dead" : "could not release it"
    }`,
    `The next ${
      spell("land", queue.flags)
    } or submit on this machine takes it over at once, unless a ref's lock file is in the way. Other machines wait for the lease to expire.`,
  )];
}

/** Skips all checks of the origin for the same reason. */
export function unexamined(why: string, hint: string | null = null): Check[] {
  return [check("origin", "skip", why, hint), ...behind(why)];
}

const behind = (why: string) => ["queue", "push"].map((name) => check(name, "skip", why));

/** The checks for a failure to open the queue. The error belongs to `queue` if the origin itself responded. */
function unopened(origin: Origin | undefined, error: unknown): Check[] {
  if (
    origin && isAgentqError(error, "corrupt-chain", "chain-unsupported", "branch-name-collision")
  ) {
    return [
      check("origin", "ok", `${origin.url} is reachable over ${origin.kind}`),
      failed("queue", error),
      check("push", "skip", "the queue could not be read"),
    ];
  }
  return [failed("origin", error), ...behind("the origin could not be read")];
}

function ownerCheck(origin: Origin): Check[] {
  const remark = origin.remark?.() ?? null;
  return remark === null ? [] : [check("origin-owner", "warn", remark.message, remark.hint)];
}

async function protocolCheck(origin: Origin, signal?: AbortSignal): Promise<Check[]> {
  // Ignore a connection error. The following checks report it.
  if (!await origin.bringsFiles?.(signal).catch(() => false)) return [];
  const ssh = origin.kind === "ssh"
    ? "Put AcceptEnv GIT_PROTOCOL into its sshd_config, or set"
    : "Set";
  return [check(
    "origin-protocol",
    "warn",
    "the origin uses git protocol 0 without filters, so reading old queue entries also downloads their tickets' files",
    `${ssh} uploadpack.allowReachableSHA1InWant=true in the origin.`,
  )];
}

/** Finds stale lock files in a local origin. `locked` holds the refs that they block. */
async function lockChecks(
  { origin, names }: Queue,
  { push, signal }: Pick<OriginDoctorOptions, "push" | "signal">,
): Promise<{ checks: Check[]; locked: ReadonlySet<string> }> {
  if (!origin.leftLocks) return { checks: [], locked: new Set() };
  try {
    const { branch, queue, done, lock } = names;
    const refs = [branch, queue, done, lock];
    if (push) await origin.tidy?.(refs);
    const found = await origin.leftLocks(refs, signal);
    const locked = new Set(found.flatMap(({ ref }) => ref === null ? [] : [ref]));
    if (found.length === 0) {
      return {
        checks: [check("origin-locks", "ok", "the origin's refs have no stale lock files")],
        locked,
      };
    }
    const one = check(
      "origin-locks",
      locked.size > 0 ? "fail" : "warn",
      [...new Set(found.map(({ path, owner }) => `${path}: ${owner}`))].join("; "),
      [
        ...new Set(found.map(({ advice }) => advice)),
        locked.size > 0
          ? "Until then, pushes to those refs fail."
          : "Until then, git cannot pack refs.",
      ].join(" "),
    );
    return { checks: [one], locked };
  } catch (error) {
    signal?.throwIfAborted();
    return { checks: [failed("origin-locks", error)], locked: new Set() };
  }
}

async function queueCheck(queue: Queue, snapshot: Snapshot, signal?: AbortSignal): Promise<Check> {
  try {
    const control = await readControl(queue, snapshot.lock, signal);
    if (control.paused) {
      const why = control.paused.reason ? `: ${control.paused.reason}` : "";
      return check(
        "queue",
        "warn",
        `paused by ${describeProcess(control.paused.by)}${why}`,
        `To continue, run ${spell("resume", queue.flags)}.`,
      );
    }
    const refused = refusedOf(control, snapshot);
    if (refused !== null) {
      const { ticket, why } = refused;
      return check(
        "queue",
        "warn",
        `ticket ${ticket} could not be published and blocks the queue: ${why}`,
        `Fix the cause and run ${
          spell("land", queue.flags)
        }, or ask the ticket's submitter to cancel it.`,
      );
    }
    const lost = lockLost(queue, snapshot);
    if (lost !== null) {
      return check(
        "queue",
        "warn",
        lost,
        "The next landing creates it again. There is no need to delete this ref: an abandoned lock expires.",
      );
    }
    return check("queue", "ok", `${snapshot.unacked} waiting, the next ticket is ${snapshot.next}`);
  } catch (error) {
    signal?.throwIfAborted();
    return failed("queue", error);
  }
}

async function maybePush(
  queue: Queue,
  snapshot: Snapshot,
  locked: ReadonlySet<string>,
  options: OriginDoctorOptions,
): Promise<Check> {
  const { lock, branchName } = queue.names;
  const { tip, queueHead, lockHead } = snapshot;
  if (!options.push) return check("push", "skip", "not tried with --read-only");
  if (locked.has(lock)) return check("push", "skip", `not tried: ${lock} is locked`);
  if (tip === null && queueHead === null && lockHead === null) {
    return check(
      "push",
      "skip",
      `not tried: it would create a queue for ${branchName}, which does not exist`,
    );
  }
  return await pushCheck(queue, snapshot, options);
}
