/** Lets one waiter act for all worktrees of a clone: a run gets its submitter's files, and its submitters get its warnings. */
import process from "node:process";
import { orElse } from "../../../../errors.ts";
import { openRepository, type Repository } from "../../../../git/repository/repository.ts";
import { isSameDirectory } from "../../call/session.ts";
import { withoutSecrets } from "../../../../secrets/redactor.ts";
import type { Submitter } from "../../../lander/workspace/clone-workspace.ts";
import { ticketsIn, worktreeOfTicket } from "./registry.ts";
import { keepWarning } from "./warnings.ts";

export interface Submitters {
  /** For whom a run of these tickets is made. */
  of(tickets: readonly number[]): Submitter;
  /** Warns the submitters of all tickets of the waiter. */
  warnAll(text: string): void;
}

export function createSubmitters(directory: string, state: string, main: Repository): Submitters {
  /** The waiter's own tickets in the last run that had some. */
  let latest: number[] = [];

  /** Null if the worktree has been removed. */
  function open(ticket: number): Repository | null {
    const path = worktreeOfTicket(directory, ticket);
    const found = path === null ? null : orElse(null, () => openRepository(path));
    return found && isSameDirectory(found.commonDir, main.commonDir) ? found : null;
  }

  function warn(tickets: readonly number[], text: string): void {
    const redacted = withoutSecrets(text, process.env, []);
    for (const ticket of tickets) keepWarning(state, (open(ticket) ?? main).gitDir, redacted);
  }

  return {
    of(tickets) {
      const all = ticketsIn(directory);
      const own = all.filter((ticket) => tickets.includes(ticket));
      // A run of the tip tests the surroundings of the last run. It needs local files too, as do other people's tickets.
      latest = own.length > 0 ? own : latest.filter((ticket) => all.includes(ticket));
      const served = latest.length > 0 ? latest : all.slice(0, 1);
      const worktree = served.map(open).findLast((one) => one !== null) ?? null;
      return { worktree, warn: (text) => warn(served, text) };
    },
    warnAll: (text) => warn(ticketsIn(directory), text),
  };
}
