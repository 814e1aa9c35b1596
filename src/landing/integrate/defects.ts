/** Keeps an unexpected error with one ticket from stopping the queue. Every lander would meet it again. */
import { AgentqError, isAgentqError } from "../../errors.ts";
import { VERSION } from "../../platform/version.ts";
import { REASONS } from "../queue/chain/reasons.ts";
import { refusalOf } from "../settings/refusal.ts";
import type { Refusal } from "./types.ts";

const MAX_MESSAGE = 2000;

/** Whether an error comes from agentq's own code. An error of the machine or the origin says nothing about a ticket. */
export function isDefect(error: unknown): boolean {
  if (isAgentqError(error) && error.code !== "internal") return false;
  if (!(error instanceof Error)) return true;
  const { code } = error as { code?: unknown };
  const isOfSystem = typeof code === "string" && /^E[A-Z0-9]+$|MODULE_NOT_FOUND$/.test(code);
  const isOutOfMemory = /out of memory|allocation failed/i.test(error.message);
  return !isOfSystem && !isOutOfMemory && (error.cause === undefined || isDefect(error.cause));
}

export const describeDefect = (error: unknown): string =>
  `agentq ${VERSION} met an unexpected error with this ticket: ${
    String(error).slice(0, MAX_MESSAGE)
  }`;

/**
 * Runs a step of one ticket's integration, and refuses the ticket if that meets a defect.
 * @throws any other error. An `object-missing` gets `details.inMerge`, so that landers count it against the ticket.
 */
export async function refusingOnDefect<T>(
  step: () => Promise<T>,
  signal: AbortSignal,
): Promise<T | Refusal> {
  try {
    return await step();
  } catch (error) {
    // An origin that withholds an object says nothing about the ticket.
    if (isAgentqError(error, "object-missing") && !error.details?.isWithheld) {
      const { code, message, hint, details } = error;
      throw new AgentqError(code, message, {
        cause: error,
        hint,
        details: { ...details, inMerge: true },
      });
    }
    if (signal.aborted || !isDefect(error)) throw error;
    const report = `${describeDefect(error)}\n` +
      "This is a defect in agentq, so please report it. The change may land after you have merged the branch into it.";
    return refusalOf(REASONS.failed, report);
  }
}
