/** `agentq hook --wait`: at a stop, runs `wait`, and sends the agent back while its work has not landed. */
import { hash } from "node:crypto";
import fs from "node:fs";
import { dirname, join } from "node:path";
import { spell } from "../../src/advice/spell.ts";
import type { WaitDocument } from "../../src/landing/client/commands/schemas.ts";
import { REASONS } from "../../src/landing/client/commands/presentation.ts";
import { systemClock } from "../../src/platform/clock.ts";
import { expectMuchWork } from "../../src/platform/jit.ts";
import type { Run } from "../client-command.ts";
import { toAgentqError } from "../output/errors.ts";
import { unconfirmedLines } from "../output/landing.ts";
import { withoutCredentials } from "../output/redact.ts";
import { tellModel, warnUser } from "./answer.ts";
import type { HookEvent } from "./event.ts";

/** How often a session is sent back for the same complaint. */
const MAX_COMPLAINTS = 3;

type Need = "nothing" | "agent" | "approval" | "time";

export async function holdStop(run: Run, event: HookEvent, seconds: number): Promise<void> {
  expectMuchWork();
  let complaints: string | undefined;
  try {
    complaints = join(run.context.stateDirectory, "complaints", hash("sha256", event.session));
    const document = await waitUntilNeeded(run, seconds);
    const need = needOf(document);
    if (need === "approval") warnUser(event, "The work has not landed, because it needs approval.");
    else if (need !== "nothing") {
      if (countComplaint(complaints, document) <= MAX_COMPLAINTS) {
        return tellModel(event, withoutCredentials(describe(document)));
      }
      const advice = `To see it, run ${spell("wait")} in ${event.workTree}`;
      warnUser(event, `The agent has stopped with work that has not landed. ${advice}`);
    }
  } catch (thrown) {
    const { code, message } = toAgentqError(thrown);
    const cause = withoutCredentials(`${code}: ${message}`);
    warnUser(event, `agentq cannot tell whether the work has landed. ${cause}`);
  }
  // The session's next turn begins afresh.
  if (complaints && fs.existsSync(complaints)) fs.rmSync(complaints);
}

/** `wait` may return early with a warning. It is repeated until the time is up, unless it offers to repair a failure. */
async function waitUntilNeeded(
  { client, context, options }: Run,
  seconds: number,
): Promise<WaitDocument> {
  const { wait: _, ...landerOptions } = options as { wait?: number };
  const deadline = systemClock.monotonic() + seconds * 1000;
  for (;;) {
    // Hints repeat this option, so it is a whole number.
    const waitTimeout = Math.max(1, Math.ceil((deadline - systemClock.monotonic()) / 1000));
    const document = await client.wait({ ...landerOptions, waitTimeout });
    const need = needOf(document);
    const isFailing = document.results.some(({ unconfirmedFailure: failure }) =>
      failure && failure.first === failure.last
    );
    if (need === "nothing" || need === "agent" || isFailing) return document;
    if (systemClock.monotonic() >= deadline) return document;
    await systemClock.sleep(1000, context.signal);
  }
}

const failuresIn = ({ results }: WaitDocument): WaitDocument["results"] =>
  results.filter(({ outcome, missedChecks }) => outcome === "refused" || missedChecks);

function needOf(document: WaitDocument): Need {
  const { outcome, open } = document;
  const failures = failuresIn(document);
  const isApproval = ({ reason }: { reason?: string | null | undefined }): boolean =>
    reason === REASONS.approval;
  if (failures.some(({ missedChecks }) => missedChecks)) return "agent";
  if (outcome === "done") return "nothing";
  // `wait` also ends as refused when it first reports a need for approval.
  if (outcome === "refused" && !(failures.length > 0 && failures.every(isApproval))) return "agent";
  return open.some(isApproval) && open.every(({ state }) => state !== "waiting")
    ? "approval"
    : "time";
}

/** Tickets and files are left out, so that a repair which fails in the same way is the same complaint. */
function countComplaint(path: string, { outcome, open, unsubmitted }: WaitDocument): number {
  const tasks = open.map(({ task, reason }) => [task, reason]);
  const line = JSON.stringify([outcome, tasks, unsubmitted !== undefined]);
  fs.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  fs.appendFileSync(path, `${line}\n`);
  return fs.readFileSync(path, "utf8").split("\n").filter((one) => one === line).length;
}

function describe(document: WaitDocument): string {
  return [
    `Your work has not landed. Go on until ${spell("wait")} exits 0.`,
    ...failuresIn(document).flatMap((result) => [
      `Task ${result.number ?? result.ticket} (${result.title}): ${result.reason}`,
      result.report,
      // After a decision or a revert, only the report says what its command is for.
      !result.decision && !result.undone && result.command && `Next, run ${result.command}`,
      result.giveUp && `To give it up instead, run ${result.giveUp}`,
    ]),
    ...document.results.flatMap(({ unconfirmedFailure }) =>
      unconfirmedFailure ? unconfirmedLines(unconfirmedFailure) : []
    ),
    document.hint,
  ].filter(Boolean).join("\n");
}
