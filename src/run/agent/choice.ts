/** Chooses the adapter for the `agent` of `runJobs`. */
import { AgentqError } from "../../errors.ts";
import { absolutePath } from "../../platform/fs/directory.ts";
import { commandHandler, type CommandHandlerOptions } from "../../queuefs/command-handler.ts";
import { quoted } from "../../queuefs/names.ts";
import type { RunOptions } from "../base/options.ts";
import { type Adapter, plainCommand } from "../base/adapter.ts";
import { type NamedAgent, namedProgram, PROGRAMS } from "./programs/mod.ts";

/** The words of a plain command, or a program that agentq knows. */
export type Agent = readonly string[] | NamedAgent;

function requireKnown(name: string): void {
  if (!Object.hasOwn(PROGRAMS, name)) {
    throw new AgentqError("usage", `agentq knows no agent program ${quoted(name)}`, {
      hint: `Choose one of ${
        Object.keys(PROGRAMS).join(", ")
      }. For any other, leave out --agent, and put its command after --.`,
    });
  }
}

/** @throws `usage`, `command-not-started` */
export function chooseAdapter(
  queue: string,
  agent: Agent,
  { maxCost, agent: given = {} }: RunOptions,
): { adapter: Adapter; how: CommandHandlerOptions } {
  const isNamed = "program" in agent;
  if (isNamed) requireKnown(agent.program);
  if (maxCost !== undefined && !(isNamed && PROGRAMS[agent.program].reportsCost)) {
    const what = isNamed ? agent.program : "a plain command";
    throw new AgentqError(
      "usage",
      `--max-cost cannot be enforced, because ${what} reports no cost`,
      {
        hint: "Use --agent claude, or limit the run with --max-runs.",
      },
    );
  }
  if (isNamed) {
    if ((given.failStatus ?? given.pauseStatus) !== undefined) {
      throw new AgentqError(
        "usage",
        "--fail-status and --pause-status apply only to a plain command",
        {
          hint: `Leave them out. agentq reads from ${agent.program} itself why it has ended.`,
        },
      );
    }
    commandHandler(queue, [agent.program], given);
    return { adapter: namedProgram(agent), how: given };
  }
  // The agent runs in its clone, but its path is the caller's.
  const argv = agent.with(0, agent[0]!.includes("/") ? absolutePath(agent[0]!) : agent[0]!);
  const { failStatus = 65, pauseStatus = 75 } = given;
  const how = { ...given, failStatus, pauseStatus };
  commandHandler(queue, argv, how);
  return { adapter: plainCommand(argv), how };
}
