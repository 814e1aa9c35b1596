/** Runs the agent once in a job's clone. */
import fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { attempt } from "../../errors.ts";
import { environmentWith } from "../../git/repository/borrowed-login.ts";
import { findLocalFiles, secretsOfFiles } from "../../landing/checks/checkouts/local-files.ts";
import { PRIVATE_STORES } from "../../landing/checks/installs/shared-stores.ts";
import { splitBlocks } from "../../landing/checks/runs/output.ts";
import { branchConfigAt } from "../../landing/settings/branch-config.ts";
import { secretSettingsAt } from "../../landing/settings/secret-settings.ts";
import { absolutePath } from "../../platform/fs/directory.ts";
import { writingTo } from "../../platform/fs/durable.ts";
import { commandHandler } from "../../queuefs/command-handler.ts";
import type { Job } from "../../queuefs/contract.ts";
import { failureReason } from "../../queuefs/worker/reason.ts";
import type { HandlerContext } from "../../queuefs/worker/types.ts";
import { secretsIn } from "../../secrets/known-secrets.ts";
import { redactorFor } from "../../secrets/redactor.ts";
import { Blocked, takeBlockedText } from "./blocked.ts";
import { inClone } from "../clone/clones.ts";
import { logPathOf, openLog } from "./logs.ts";
import { endProcesses, MARK } from "./processes.ts";
import type { JobRecord } from "../worker/records.ts";
import type { Run } from "../worker/run.ts";
import type { Source } from "../clone/source.ts";

/** A log may quote the whole job, and its folder is often in the caller's clone. */
function ignoreLogs(directory: string): void {
  const file = join(directory, ".gitignore");
  writingTo(file, () => {
    if (fs.existsSync(file)) return;
    fs.mkdirSync(directory, { recursive: true });
    fs.writeFileSync(file, "# The logs of agents are private.\n/.gitignore\n/*.log\n");
  });
}

/** The secrets that an agent can find in its environment, its login and its local files. */
function secretsOf({ caller, config }: Source, clone: string): string[] {
  const known = attempt(() =>
    inClone(clone, (opened) => {
      const { oid } = opened.head();
      const { variables } = secretSettingsAt(opened.objects, [oid]);
      const { localFiles } = branchConfigAt(opened.objects, oid);
      const { files } = findLocalFiles(caller, localFiles ?? []);
      return { variables, local: secretsOfFiles(files, variables) };
    })
  );
  return [...secretsIn(process.env, config.entries(), known?.variables), ...known?.local ?? []];
}

/** @throws {Blocked}, and as the handler of `commandHandler` does */
export async function startAgent(
  { argv, options, source }: Run,
  record: JobRecord,
  message: Job,
  prompt: string,
  context: HandlerContext,
): Promise<void> {
  const { state, checks, agent, onProgress } = options;
  const { id } = record;
  const clone = record.clone!;
  const env = {
    ...environmentWith(source.login),
    ...PRIVATE_STORES,
    // These would lead the agent's commands to the caller's clone.
    AGENTQ_REPO: undefined,
    AGENTQ_REMOTE: undefined,
    AGENTQ_KEY: message.id,
    [MARK]: clone,
    ...state !== undefined && { AGENTQ_STATE: state },
    ...checks?.verifyCmd !== undefined && { AGENTQ_VERIFY_CMD: checks.verifyCmd },
  };
  const secrets = secretsOf(source, clone);
  const redact = redactorFor(secrets);
  const log = openLog(logPathOf(source.directory, record), (error) => {
    onProgress?.({ kind: "warn", id, text: `its log is incomplete: ${failureReason(error)}` });
  });
  const output = splitBlocks(redact, secrets, (block) => {
    const text = redact(block);
    log.write(text);
    onProgress?.({ kind: "output", id, text });
  });
  const handler = commandHandler(context.queue!, argv, {
    ...{ ...agent, cwd: clone, env, redact },
    onOutput(chunk, from) {
      output.add(chunk, from);
      return agent?.onOutput?.(chunk, from);
    },
  });
  if (agent?.logDir !== undefined) ignoreLogs(join(absolutePath(agent.logDir), context.queue!));
  // A worker may have died before it could read the last one.
  takeBlockedText(clone);
  log.mark(`start ${record.runs}`);
  let failure: unknown;
  try {
    await handler({ ...message, data: new TextEncoder().encode(prompt) }, context);
  } catch (error) {
    failure = error;
  }
  output.flush();
  log.mark(failure === undefined ? "exit status 0" : failureReason(failure, { isPublic: true }));
  await endProcesses(clone);
  const words = takeBlockedText(clone);
  if (words !== null) throw new Blocked(redact(words));
  if (failure !== undefined) throw failure;
  // The search for the repository would go on in the folders above.
  if (!fs.existsSync(join(clone, ".git"))) throw new Error("the agent has deleted its .git");
}
