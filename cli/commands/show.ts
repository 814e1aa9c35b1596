/** `agentq show TICKET` */
import type { CommandModule } from "../args/spec.ts";
import { command, ticketNumber } from "../client-command.ts";
import { describeLog, describeTicket } from "../output/log.ts";

export const { run }: CommandModule = command(async ({ client, args, flags, options, print }) => {
  await client.show(ticketNumber(args[0]), {
    ...options,
    onResult: (document, { queueFlags }) =>
      print(document, () => (flags.log ? describeLog : describeTicket)(document, queueFlags)),
  });
  return 0;
});
