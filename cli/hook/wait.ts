/** `agentq hook --wait`: at a stop, runs `wait`, and sends the agent back while its work has not landed. */
import { hash } from "node:crypto";
import fs from "node:fs";
import { dirname, join } from "node:path";
import { spell } from "../../src/advice/spell.ts";
import type { WaitDocument } from "../../src/landing/client/commands/schemas.ts";
import { REASONS } from "../../src/landing/client/commands/presentation.ts";
import { systemClock } from "../../src/platform/clock.ts";
import { expectMuchWork } from "../../src/platform/jit.ts";
import type { Flags } from "../args/spec.ts";
import { command, type Run } from "../client-command.ts";
import type { Context } from "../context.ts";
import { toAgentqError } from "../output/errors.ts";
import { unconfirmedLines } from "../output/landing.ts";
import { withoutCredentials } from "../output/redact.ts";
import { tellModel, warnUser } from "./answer.ts";
import type { HookEvent } from "./event.ts";
import { unfollow } from "./followed.ts";
import { visit } from "./visit.ts";

/** How often a session is sent back for the same complaint. */
const MAX_COMPLAINTS = 3;

type Need = "nothing" | "agent" | "approval" | "time";

export async function holdStop(
  event: HookEvent,
  seconds: number,
  signal: AbortSignal,
): Promise<void> {
  expectMuchWork();
  const deadline = systemClock.monotonic() + seconds * 1000;
  const warnings: string[] = [];
  const complaintFiles: string[] = [];

  /** @returns what the agent is sent back with, if anything */
  async function examine(context: Context, flags: Flags, workTree: string): Promise<string | null> {
    const complaints = join(
      context.stateDirectory,
      "complaints",
      hash("sha256", `${event.session} ${workTree}`),
    );
    complaintFiles.push(complaints);
    const document = await waitIn(context, flags, deadline);
    const need = needOf(document);
    if (need === "nothing") unfollow(event.session, workTree);
    else if (need === "approval") {
      warnings.push("The work has not landed, because it needs approval.");
    } else if (countComplaint(complaints, document) <= MAX_COMPLAINTS) {
      return describe(document, workTree === event.current?.workTree ? null : workTree);
    } else {
      const advice = `To see it, run ${spell("wait", { repo: null })} in ${workTree}`;
      warnings.push(`The agent has stopped with work that has not landed. ${advice}`);
    }
    return null;
  }

  for (const worktree of event.worktrees) {
    try {
      const complaint = await visit(
        event,
        worktree,
        signal,
        (context, flags) => examine(context, flags, worktree.workTree),
      );
      if (complaint !== null) return tellModel(event, withoutCredentials(complaint));
    } catch (thrown) {
      const { code, message } = toAgentqError(thrown);
      const cause = withoutCredentials(`${code}: ${message}`);
      warnings.push(`agentq cannot tell whether the work has landed. ${cause}`);
    }
    if (signal.aborted) break;
  }
  if (warnings.length > 0) warnUser(event, [...new Set(warnings)].join("\n"));
  // The session's next turn begins afresh.
  for (const path of complaintFiles) if (fs.existsSync(path)) fs.rmSync(path);
}

async function waitIn(context: Context, flags: Flags, deadline: number): Promise<WaitDocument> {
  let document: WaitDocument;
  await command(async (run) => {
    document = await waitUntilNeeded(run, deadline);
    return 0;
  }, "no check output").run(context, [], flags);
  return document!;
}

/** `wait` may return early with a warning. It is repeated until the time is up, unless it offers to repair a failure. */
async function waitUntilNeeded(
  { client, context, options }: Run,
  deadline: number,
): Promise<WaitDocument> {
  for (;;) {
    // Hints repeat this option, so it is a whole number.
    const waitTimeout = Math.max(1, Math.ceil((deadline - systemClock.monotonic()) / 1000));
    const document = await client.wait({ ...options, waitTimeout });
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

/** @param elsewhere the worktree, if the agent is not in it */
function describe(document: WaitDocument, elsewhere: string | null): string {
  return [
    `Your work has not landed. Go on until ${spell("wait")} exits 0.`,
    elsewhere && `The work is in ${elsewhere}, so run the commands below there.`,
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
