/** How a result stores the commands that its report suggests, and how a reader gets them back. */
import * as z from "zod/mini";
import { type CommandName, type Flags, KEPT_FLAGS } from "../../../advice/command.ts";
import { type Advice, keepFlags, spellAdvice, withoutCommands } from "../../../advice/text.ts";
import { reportTail, type Result, type Ticket } from "./messages.ts";

const words = z.array(z.string());
const commandSchema = z.object({
  at: z.int(),
  name: z.enum(Object.keys(KEPT_FLAGS) as CommandName[]),
  args: words,
  flags: z.record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.null(), words])),
});

/** A longer check would crowd the report out. The submitter's own call and its task still have it. */
const MAX_CHECK_LENGTH = 1000;

/** The end of a report that fits in a result. Its commands keep the ticket's check, which `wait` does not know. */
export function storedReport(report: Advice, ticket: Ticket): Advice {
  const { verify_cmd: verifyCmd, verify_timeout: verifyTimeout } = ticket;
  const check = verifyCmd && verifyCmd.length <= MAX_CHECK_LENGTH
    ? { verifyCmd, verifyTimeout: verifyTimeout || undefined }
    : {};
  const whole = keepFlags(report, check);
  const text = reportTail(whole.text);
  const cut = whole.text.replace(/\n+$/, "").length - text.length;
  const commands = whole.commands.map((one) => ({ ...one, at: one.at - cut }));
  return { text, commands: commands.filter(({ at }) => at >= 0) };
}

function storedCommands({ agentq }: Result): z.output<typeof commandSchema>[] {
  const stored: unknown[] = Array.isArray(agentq?.commands) ? agentq.commands : [];
  return stored.flatMap((one) => commandSchema.safeParse(one).data ?? []);
}

export const suggestsCommand = (result: Result, name: CommandName): boolean =>
  storedCommands(result).some((one) => one.name === name);

/** The report, with the reader's flags in its commands. Those that this version does not know stay as written. */
export function reportFor(result: Result, reader: Flags): string {
  return spellAdvice({ text: result.report ?? "", commands: storedCommands(result) }, reader);
}

/** The report for somebody who edits the change, and does not run agentq. */
export function reportWithoutCommands(result: Result): string {
  return withoutCommands({ text: result.report ?? "", commands: storedCommands(result) });
}
