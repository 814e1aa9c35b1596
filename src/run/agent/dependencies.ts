/**
 * Installs in a job's clone before its agent starts, as `warm --here` does. A failure is not the job's, and the agent
 * starts all the same: it may need no packages, or its job may be to repair the install.
 */
import fs from "node:fs";
import { isAbsolute, join } from "node:path";
import { attempt } from "../../errors.ts";
import { openRepository } from "../../git/repository/repository.ts";
import { hasUnstagedWork, USUAL_FOLDERS } from "../../landing/client/commands/warm/by-products.ts";
import { installHere } from "../../landing/client/commands/warm/install-here.ts";
import { branchConfigAt } from "../../landing/settings/branch-config.ts";
import { failureReason, PauseRequest } from "../../queuefs/worker/reason.ts";
import { endProcesses, MARK } from "../clone/processes.ts";
import type { JobRecord } from "../base/records.ts";
import type { Run } from "../base/run.ts";

/** A job's clone runs the caller's hooks, so the project's installers need add none. */
const NO_HOOKS = { HUSKY: "0", SKIP_INSTALL_SIMPLE_GIT_HOOKS: "1" };

const NOT_INSTALLED =
  "\n\nagentq: nothing was installed this time, because the clone has uncommitted edits. Its packages may be missing or outdated.";

/** Such a sandbox is no protection once an agent could edit that file. */
const namesFileIn = (clone: string, sandbox: readonly string[]): boolean =>
  sandbox.some((word) =>
    !isAbsolute(word) && attempt(() => fs.statSync(join(clone, word)).isFile())
  );

/**
 * Returns what the agent should be told after its prompt, which is usually nothing.
 * @throws {PauseRequest} if the run is stopped meanwhile, which keeps the clone's edits
 */
export async function provideDependencies(
  run: Run,
  { id, job }: JobRecord,
  signal: AbortSignal,
): Promise<string> {
  const { options, source: { state, url } } = run;
  const clone = job.clone!;
  const notes: string[] = [];
  function warn(text: string): void {
    options.onProgress?.({ kind: "warn", id, text });
    notes.push(`agentq: ${text}`);
  }
  const warnOfFailure = (why: string): void =>
    warn(`the dependencies could not be installed, so the agent starts without them:\n${why}`);

  const repository = openRepository(clone);
  try {
    // An agent in a container must not choose how the host installs, so the settings are the branch's.
    const config = attempt(() => branchConfigAt(repository.objects, job.tip));
    const hasEdits = job.round?.cause !== "job" || !job.isNewRound;
    if (!config?.setup || hasEdits && namesFileIn(clone, config.sandbox)) return "";
    // An install could overwrite those edits.
    if (hasUnstagedWork(repository, USUAL_FOLDERS)) return NOT_INSTALLED;
    const { report } = await installHere(repository, config, {
      ...{ state, url, signal, warn, env: { ...NO_HOOKS, [MARK]: clone } },
      // The agent has made its commits without this install.
      hasCommits: false,
      onStart: (command) => options.onProgress?.({ kind: "line", id, text: `running ${command}` }),
    });
    if (report !== "") warnOfFailure(report);
  } catch (error) {
    if (!signal.aborted) warnOfFailure(failureReason(error));
  } finally {
    repository.close();
  }
  if (!signal.aborted) return notes.map((text) => `\n\n${text}`).join("");
  await endProcesses(clone);
  throw new PauseRequest("the run was stopped during the install");
}
