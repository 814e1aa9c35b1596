/** Doctor's checks of the runtime, the shell and the state directory. */
import { spell } from "../../../../advice/spell.ts";
import manifest from "../../../../../package.json" with { type: "json" };
import { isAgentqError } from "../../../../errors.ts";
import { probeDirectory, runtimeName } from "../../../../platform/fs/probe.ts";
import { assertUsableUmask } from "../../../../platform/fs/umask.ts";
import { findShell } from "../../../../platform/process/shell.ts";
import { standingLock } from "../../../../store/lock/standing-lock.ts";
import { openStore } from "../../../../store/mod.ts";
import type { Context } from "../../call/context.ts";
import { describeUndelivered, waitsHere } from "../../submission/deliver/warnings.ts";
import { cloneHere } from "../../call/session.ts";
import {
  openOutbox,
  type SubmissionRecord,
  submissionsDirectory,
  withRemedy,
} from "../../../clone/outbox/submissions.ts";
import { type Check, check, failed } from "../../../setup/doctor/check.ts";
import { execCheck, spaceCheck, unremovableChecks } from "../../../setup/doctor/disk.ts";

function machineChecks(stateDirectory: string): Check[] {
  const probe = probeDirectory(stateDirectory);
  const shell = findShell();
  const why = (one: { able: boolean; why?: string }) => one.able ? "" : `: ${one.why}`;
  const checks = [
    check("runtime", "ok", `agentq ${manifest.version} (${runtimeName()})`),
    shell ? check("shell", "ok", `verify commands run with ${shell}`) : check(
      "shell",
      "fail",
      "no sh on PATH or in /bin: no verify command can run here",
      "Install a shell.",
    ),
    probe.writable.able
      ? check("state", "ok", `local state is stored in ${stateDirectory}`)
      : check(
        "state",
        "fail",
        `${stateDirectory} can't be written${why(probe.writable)}`,
        "Name another directory with --state or AGENTQ_STATE.",
      ),
    ...spaceCheck(
      "state-space",
      stateDirectory,
      "Free some space, or name another directory with --state or AGENTQ_STATE.",
    ),
  ];
  if (!probe.writable.able) {
    return [
      ...checks,
      ...["hardlinks", "directory-fsync", "file-modes"].map((name) =>
        check(name, "skip", "the state directory can't be written")
      ),
    ];
  }
  return [
    ...checks,
    probe.hardlinks.able ? check("hardlinks", "ok", "hard links are supported") : check(
      "hardlinks",
      "warn",
      `no hardlinks in ${stateDirectory}${why(probe.hardlinks)}`,
      "Only the v1 store (v1:DIR) needs them. Use store:DIR instead.",
    ),
    probe.directorySync.able
      ? check("directory-fsync", "ok", "directories can be synced to disk")
      : check(
        "directory-fsync",
        "fail",
        `directories can't be synced in ${stateDirectory}${why(probe.directorySync)}`,
        "A crash could lose local state. Choose another file system with --state.",
      ),
    probe.modes.able ? check("file-modes", "ok", "files keep their modes") : check(
      "file-modes",
      "warn",
      `file modes are not preserved in ${stateDirectory}${why(probe.modes)}`,
      "Create stores there with --allow-open-modes, or put the state elsewhere with --state.",
    ),
    probe.network === null ? check("state-file-system", "ok", "a local file system") : check(
      "state-file-system",
      "warn",
      `${stateDirectory} is on ${probe.network}, a network file system`,
      "Put the state (and every SQLite queue, whose WAL does not work there) on a local disk.",
    ),
  ];
}

/** Checks the machine, the state directory and the outbox. */
export async function machineAndState(context: Context, hasClone: boolean): Promise<Check[]> {
  let directory: string;
  try {
    directory = context.stateDirectory;
    assertUsableUmask(directory);
  } catch (error) {
    return [failed("state", error)];
  }
  const checks = [...machineChecks(directory), ...unremovableChecks(directory)];
  if (!hasClone || context.repositoryOrNull()?.shallow.size) {
    checks.push(
      ...execCheck("state-exec", directory, "name another directory with --state or AGENTQ_STATE"),
    );
  }
  const trouble = await outboxCheck(
    "state",
    directory,
    (records) =>
      records.filter((one) => hasClone && waitsHere(one, cloneHere(context))).map((one) =>
        describeUndelivered(context, one)
      ),
  );
  if (trouble === null) return checks;
  return checks.map((one) => one.name === "state" && one.status === "ok" ? trouble : one);
}

/** Reports the outbox error or warning that `submit` would get. Null if there is none. */
async function outboxCheck(
  name: string,
  stateDirectory: string,
  warningsFor: (records: readonly SubmissionRecord[]) => string[],
): Promise<Check | null> {
  const root = submissionsDirectory(stateDirectory);
  try {
    const locked = await standingLock(root);
    if (locked !== null) return failed(name, locked);
    await openStore(root);
    const submissions = await openOutbox(stateDirectory);
    const records = await submissions?.list() ?? [];
    const remarks = [...submissions?.damaged() ?? [], ...warningsFor(records)];
    return remarks.length === 0 ? null : check(
      name,
      "warn",
      remarks.join("; "),
      `Follow the advice for each record. ${spell("flush")} delivers the outbox.`,
    );
  } catch (error) {
    // The next submit creates a missing store, or recreates an incomplete one, which holds no records.
    if (isAgentqError(error, "store-missing", "init-incomplete")) return null;
    return failed(name, withRemedy(root, error));
  }
}
