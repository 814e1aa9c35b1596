/**
 * `agentq demo`: creates a temporary origin and three clones, whose agents submit at the same time from separate
 * processes. Two tasks land. The third fails the check, and lands after its repair.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { shellWord } from "../../src/advice/shell-word.ts";
import type { ResultDocument, StatusDocument } from "../../src/landing/client/schemas.ts";
import { writingTo } from "../../src/platform/fs/durable.ts";
import { shell } from "../../src/platform/process/shell.ts";
import type { Context } from "../context.ts";
import type { Flags } from "../args/spec.ts";
import { short } from "../output/landing.ts";
import { agentq, makeOrigin, throwIfFailed } from "./scratch-agents.ts";

const START = {
  "greet.sh": "greet() {\n  echo hello\n}\n\npart() {\n  echo bye\n}\n",
  "check.sh": 'set -e\n. ./greet.sh\ntest -n "$(greet)"\ntest -n "$(part)"\n',
};

const testFor = (word: string): Record<string, string> => ({
  "check.sh": `${START["check.sh"]}case $(part) in *${word}) ;; *) exit 1 ;; esac\n`,
});

const POLL = ["--poll", "0.1"];

const AGENTS: readonly { name: string; work: string; files: Record<string, string> }[] = [
  {
    name: "ada",
    work: "Greet everyone",
    files: { "greet.sh": START["greet.sh"].replace("hello", "hello, everyone") },
  },
  {
    name: "ben",
    work: "Lengthen the goodbye",
    files: { "greet.sh": START["greet.sh"].replace("bye", "goodbye") },
  },
  {
    name: "cy",
    work: "Test the goodbye",
    files: testFor("adieu"),
  },
];

type Outcome = ResultDocument & { readonly agent: string };

function describe({ agent, number, title, landed, reason }: Outcome): string {
  return `  ${agent}'s task ${number} "${title}" ${
    landed ? `landed as ${short(landed)}` : `did not land: ${reason}`
  }`;
}

/** Plays the loop that AGENTS.md teaches, and prints each command as it starts. */
async function play(
  { signal, progress }: Context,
  dir: string,
): Promise<{ results: Outcome[]; repair: Outcome; status: StatusDocument }> {
  async function call<T>(
    agent: string,
    args: readonly string[],
    cwd = join(dir, agent),
  ): Promise<T> {
    if (args[0] !== "clone") {
      progress.line(`${agent}$ agentq ${args.map((word) => shellWord(word)).join(" ")}`);
    }
    const polls = args[0] === "submit" || args[0] === "wait";
    const finished = await agentq(dir, cwd, agent, signal, polls ? [...args, ...POLL] : args);
    throwIfFailed(finished);
    return finished.document as T;
  }
  async function land(
    agent: string,
    files: Record<string, string>,
    flags: readonly string[],
  ): Promise<Outcome> {
    for (const [file, content] of Object.entries(files)) {
      const path = join(dir, agent, file);
      writingTo(path, () => writeFileSync(path, content));
    }
    const submitted = await call<ResultDocument>(agent, ["submit", ...flags, "--background"]);
    const { results } = await call<{ results: ResultDocument[] }>(agent, ["wait"]);
    return { agent, ...results.at(-1) ?? submitted };
  }
  const clone = (agent: string): Promise<unknown> =>
    call(agent, ["clone", join(dir, "origin.git"), agent], dir);

  await clone("ada");
  await call("ada", ["init", "--verify-cmd", `${shell()} check.sh`]);
  await call("ada", ["submit", "-m", "Set up agentq"]);
  for (const { name } of AGENTS.slice(1)) await clone(name);

  progress.line("Each agent edits a file, and all three submit at once.");
  const landings = AGENTS.map(({ name, work, files }) => land(name, files, ["-m", work]));
  // Throw only after all have exited, so that the directory is not removed while one is still running.
  await Promise.allSettled(landings);
  const results = (await Promise.all(landings)).sort((a, b) => a.ticket! - b.ticket!);
  for (const result of results) progress.line(describe(result));

  await call("cy", ["reopen", String(results.find(({ agent }) => agent === "cy")!.number)]);
  progress.line("cy corrects the test.");
  const repair = await land("cy", testFor("bye"), []);
  progress.line(describe(repair));
  return { results, repair, status: await call("ada", ["status"]) };
}

export async function run(
  context: Context,
  _args: readonly string[],
  flags: Flags,
): Promise<number> {
  const dir = mkdtempSync(join(tmpdir(), "agentq-demo-"));
  const origin = join(dir, "origin.git");
  try {
    context.progress.line(`An origin and three clones are in ${dir}`);
    makeOrigin(origin, START);
    const { results, repair, status } = await play(context, dir);
    const good = results.every(({ agent, outcome }) =>
      outcome === (agent === "cy" ? "refused" : "landed")
    ) &&
      status.complete && status.open?.length === 0 && status.snapshot.tip === repair.landed;
    context.print(
      {
        schema: "agentq.demo/1",
        origin: flags.keep === true ? origin : null,
        results,
        status,
        good,
      },
      () =>
        [
          `  main is at ${short(status.snapshot.tip!)}, and the queue is ${
            status.complete ? "empty" : "not empty"
          }`,
          good
            ? "All three tasks are on main. The failing version never got there."
            : "The demo did not give the expected result. Run agentq doctor to check this machine.",
          ...(flags.keep === true ? [`kept: ${dir}`] : []),
        ].join("\n"),
    );
    return good ? 0 : 2;
  } finally {
    // A detached waiter may still be ending.
    if (flags.keep !== true) rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
  }
}
