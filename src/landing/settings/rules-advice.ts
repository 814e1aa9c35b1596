/** What messages say about a branch's rules, and about the place where its checks run. */
import { command, commandLine } from "../../advice/command.ts";
import { spell } from "../../advice/spell.ts";

/** Messages name this instead of `requires`, which publishes a staged `.env` unless the guard is set too. */
export const UPGRADE_COMMAND: string = commandLine(command("init", { upgrade: true }));

export const WHERE_CHECKS_RUN = "Checks run at the top of a fresh checkout, without ignored files.";
export const OFFER_INSTALL = `${WHERE_CHECKS_RUN} To install the dependencies there first`;

export const describeOldestRules = (branch: string): string =>
  `${branch} has the oldest rules, so refused, cancelled or another branch's work can land with a change`;

export const howToGetRules = (hasSettings: boolean): string =>
  `To guard against that, run ${spell("init", { upgrade: hasSettings })}`;
