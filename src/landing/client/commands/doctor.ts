/** `doctor`: checks this machine, the clone and the origin, and says how to fix each problem. */
import * as z from "zod/mini";
import { AgentqError, orElse } from "../../../errors.ts";
import type { Origin } from "../../../git/types.ts";
import { agentHookCheck } from "../../setup/doctor/agent-hook.ts";
import type { Check } from "../../setup/doctor/check.ts";
import { cloneChecks } from "./doctor/clone.ts";
import { privateDiskChecks, spaceCheck } from "../../setup/doctor/disk.ts";
import { examineOrigin, unexamined } from "../../setup/doctor/doctor.ts";
import { setupChecks } from "../../setup/doctor/setup.ts";
import { defaultBranchChecks } from "./doctor/default-branch.ts";
import { installationChecks } from "./doctor/installation.ts";
import { machineAndState } from "./doctor/machine.ts";
import type { DoctorDocument } from "../../reports/documents/schemas.ts";
import {
  cloneOrConfig,
  type Context,
  type FoundClone,
  openReportingOrigin,
  type OriginUse,
} from "../call/context.ts";
import { livenessOf } from "../call/lander-setup.ts";
import { type Call, callback, flag } from "../call/options.ts";
import { privateRepositoryPath, reaches, remoteForHints } from "../call/session.ts";
import type { Repository } from "../../../git/repository/repository.ts";

/**
 * Checks the origin. The clone is used only if it is intact (`whole`), so that its damage does not fail these checks.
 * Otherwise the origin is opened by its URL or from the clone's configuration alone.
 */
async function originChecks(
  context: Context,
  readOnly: boolean,
  found: FoundClone,
  { whole, hasState }: { readonly whole: boolean; readonly hasState: boolean },
): Promise<Check[]> {
  const { remote, signal } = context;
  if (found.problem !== null && found.config === null && !/[/\\:]/.test(remote)) {
    return unexamined(
      `the remote ${JSON.stringify(remote)} is defined in the clone, which can't be read`,
      "Pass its URL with --remote URL.",
    );
  }
  const clone = whole ? found.repository : null;
  let origin: Origin | undefined;
  const open = async () =>
    origin = whole || found.config === null && found.problem === null
      ? await context.origin()
      : await openWithoutClone(context, found);
  let read: Parameters<typeof installationChecks>[2];
  let ofBranch: Check[] = [];
  try {
    const checks = await examineOrigin(open, {
      namespace: context.namespace,
      branch: context.branch,
      remote: remoteForHints(context, found.config),
      by: "doctor",
      push: !readOnly,
      clone,
      ...(found.problem === null && { caller: context }),
      signs: (queue) => livenessOf(context, queue).signs,
      contains: (commit, ancestor) => reaches(context, origin!, commit, ancestor, clone),
      onOpened({ origin, names, defaultBranch }, { tip }) {
        read = { origin, branch: names.branchName, tip };
        ofBranch = defaultBranchChecks(context, defaultBranch!, clone);
      },
      signal,
    });
    checks.push(...ofBranch);
    if (clone && hasState) checks.push(...await installationChecks(context, clone, read));
    if (origin?.directory) {
      const hint = "Free some space there: every ticket and landing is written to it.";
      checks.push(...spaceCheck("origin-space", origin.directory, hint));
    }
    if (!origin || !hasState || clone?.shallow.size === 0) return checks;
    const path = privateRepositoryPath(context, origin);
    return [...privateDiskChecks(path, context.isDefaultState), ...checks];
  } finally {
    origin?.close();
  }
}

async function openWithoutClone(
  { remote, progress }: Context,
  { repository, config, base }: FoundClone,
): Promise<Origin> {
  const from = base ?? repository?.workTree ?? repository?.gitDir;
  return await openReportingOrigin(
    remote,
    { repository: null, ...(config && { config }), ...(from && { base: from }) },
    progress,
  );
}

// For callers whose `moreChecks` validate settings as `submit` would.
export { queueNames } from "../../queue/chain/names.ts";
export { checkRequest } from "../../clone/enqueue/submit-request.ts";

export const OPTIONS = z.object({
  readOnly: flag,
  /** Adds the caller's own checks, such as those of the CLI's settings. */
  moreChecks: callback<(clone: FoundClone) => Check[]>(),
});

export function originUse(_: unknown, clone: () => Repository | null): OriginUse {
  // The checks report a clone that cannot be read.
  const isFull = orElse(false, () => clone()?.shallow.size === 0);
  return { needsTip: isFull ? "in-clone" : undefined };
}

export async function run(
  context: Call<DoctorDocument>,
  options: z.output<typeof OPTIONS>,
): Promise<DoctorDocument> {
  const clone = cloneOrConfig(context.repositoryOrNull, context.repo);
  const ofClone = cloneChecks(context, clone);
  const whole = ofClone[0]?.status === "ok";
  const machine = await machineAndState(context, whole);
  const hasState = !machine.some(({ name, status }) => name === "state" && status === "fail");
  const checks = [
    ...machine,
    ...ofClone,
    ...whole && clone.repository
      ? await setupChecks(clone.repository, options.readOnly, context.signal)
      : [],
    agentHookCheck(clone.repository?.workTree ?? null),
    ...options.moreChecks?.(clone) ?? [],
    ...await originChecks(context, options.readOnly, clone, { whole, hasState }),
  ];
  if (context.signal.aborted) throw new AgentqError("interrupted", "stopped");
  const ok = checks.every(({ status }) => status !== "fail");
  const document: DoctorDocument = { schema: "agentq.doctor/1", ok, checks };
  await context.report(document);
  return document;
}
