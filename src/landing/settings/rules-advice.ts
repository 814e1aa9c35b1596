/** What messages say about a branch's rules, and about the place where its checks run. */
import { command, commandLine, type Flags } from "../../advice/command.ts";
import { spell } from "../../advice/spell.ts";

/** Messages name this instead of `requires`, which publishes a staged `.env` unless the guard is set too. */
export const UPGRADE_COMMAND: string = commandLine(command("init", { upgrade: true }));

export const WHERE_CHECKS_RUN = "Checks run at the top of a fresh checkout, without ignored files.";
export const OFFER_INSTALL = `${WHERE_CHECKS_RUN} To install the dependencies there first`;

export const describeOldestRules = (branch: string): string =>
  `${branch} has the oldest rules, so refused, cancelled or another branch's work can land with a change`;

/** A hint must not pass the caller's `--branch` on to `init`, which would make that the whole team's branch. */
export const spellInit = (flags: Flags = {}): string => spell("init", { ...flags, branch: null });

export const howToGetRules = (hasSettings: boolean): string =>
  `To guard against that, run ${hasSettings ? spell("init", { upgrade: true }) : spellInit()}`;
