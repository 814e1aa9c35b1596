/** The spec of `run`. */
import type { CommandSpec, FlagSpec } from "../args/spec.ts";
import { argument } from "../commands/queue/specs/parts.ts";
import { WORK_FLAGS } from "../commands/queue/specs/waiting.ts";
import { LANDER_FLAGS, SUBMIT_FLAGS } from "./landing-flags.ts";

const CHANGED: Readonly<Record<string, Partial<FlagSpec>>> = {
  "fail-status": {
    description: "fail the job at once if a plain command exits with N (default: 65)",
  },
  "pause-status": {
    description: "pause, and use no attempt, if a plain command exits with N (default: 75)",
  },
  "max-failures": { description: "stop after N different jobs have failed in a row" },
  "job-timeout": { description: "stop the agent after S seconds and count it as a failure" },
  "until-empty": { description: "exit when no job can go on, with 0 if all have landed" },
  "fail-on-dead-letters": { description: "also report the dead letters of earlier runs" },
};

export const RUN_COMMAND: CommandSpec = {
  path: ["run"],
  brief: true,
  summary: "Run an agent on each job of a job queue, and land its work",
  details:
    "The agent gets the job's text on standard input, in a new clone of the branch. Its edits\n" +
    "are submitted with the job's id as their key, and a refusal goes back to it for a repair.\n" +
    "An agent that cannot finish writes why into .agentq-blocked, and then nothing lands.\n" +
    "Exit codes: 0 every job has landed or is not needed, 1 some have not, 2 error.",
  arguments: [
    argument("queue", "the queue, or a list such as high,low with the most urgent first"),
    argument("agent", "the program and its arguments, or with --status a job's id or title", {
      variadic: true,
      required: false,
    }),
  ],
  flags: [
    {
      name: "from",
      kind: "text",
      value: "FILE",
      argvOnly: true,
      description:
        "add the new jobs of a checklist, JSON or lines (- is standard input), and imply --until-empty",
    },
    {
      name: "job-heading",
      kind: "integer",
      value: "LEVEL",
      min: 1,
      argvOnly: true,
      description:
        "with --from, make each heading of this level one job, whose boxes are its steps",
    },
    {
      name: "dry-run",
      kind: "boolean",
      argvOnly: true,
      description: "change nothing, and say what would become of each item of --from",
    },
    {
      name: "status",
      kind: "boolean",
      argvOnly: true,
      description: "run nothing, and show the queue's latest night, or the job that you name",
    },
    {
      name: "all",
      kind: "boolean",
      argvOnly: true,
      description: "with --status, also list the jobs of earlier nights",
    },
    {
      name: "agent",
      kind: "text",
      value: "NAME",
      argvOnly: true,
      description: "start claude, codex or gemini, and add the words after -- to its command",
    },
    {
      name: "repairs",
      kind: "integer",
      value: "N",
      min: 0,
      default: "2",
      description: "give a refused job back to the agent at most N times",
    },
    {
      name: "max-runs",
      kind: "integer",
      value: "N",
      min: 1,
      description: "end the run after N starts of the agent, repairs included",
    },
    {
      name: "max-cost",
      kind: "text",
      value: "USD",
      description: "start no further agent once the run has spent this much (needs --agent claude)",
    },
    {
      name: "wait-for-approval",
      kind: "seconds",
      value: "S",
      min: 0,
      description: "wait up to S seconds for each approval, and repair what a reviewer sends back",
    },
    ...WORK_FLAGS.map((flag) => ({ ...flag, ...CHANGED[flag.name] })),
    ...SUBMIT_FLAGS.filter(({ name }) => name.startsWith("verify-")),
    ...LANDER_FLAGS,
  ],
  program: true,
  examples: [
    "agentq run night --from TODO.md --agent claude --concurrency 4",
    "agentq run night --until-empty -- ./my-agent.sh",
    "agentq run night --status",
  ],
  load: () => import("../commands/run.ts"),
};
