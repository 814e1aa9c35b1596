/** `agentq log` */
import { isatty } from "node:tty";
import { type CommandModule, STOPPED } from "../args/spec.ts";
import { command } from "../client-command.ts";
import {
  describeLine,
  describeOpen,
  describeResults,
  describeTaskResults,
  describeTicketResults,
} from "../output/log.ts";
import { terminalColumns } from "../output/table.ts";

export const { run }: CommandModule = command(
  async ({ context, client, flags, options, print }) => {
    const long = flags.long === true || (!context.json && isatty(1));
    // The table's columns are aligned, so it is printed when all results have arrived.
    const isTable = (long || flags.open) && !context.json && !flags.follow;
    let all = 0;
    const results = await client.log({
      ...options,
      long,
      onResult: (result, { total = 0 }) => {
        all = total;
        return isTable || print(result, () => describeLine(result));
      },
    }).catch((error) => {
      // A signal is the usual way to stop following.
      if (flags.follow && context.signal.aborted) return null;
      throw error;
    });
    if (results === null) return STOPPED;
    if (isTable && isatty(1)) {
      const describe = flags.long ? describeTicketResults : describeTaskResults;
      print(null, () => describe(results, Date.now(), terminalColumns()).join("\n"));
    } else if (isTable && flags.open) print(null, () => describeOpen(results, Date.now()));
    else if (isTable) print(null, () => describeResults(results, Date.now()).join("\n"));
    if (flags.open && all === 0) context.progress.line("No task is open.");
    if (all > results.length) {
      context.progress.line(
        `Showing ${results.length} of ${all} results. Pass -n ${all} to see all.`,
      );
    }
    return 0;
  },
);
