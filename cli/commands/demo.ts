/**
 * `agentq demo`: creates a temporary origin and three clones, whose agents work in separate processes. Each change passes
 * alone, but the third calls a function that the first renames. It is refused, and lands after its repair.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ResultDocument, StatusDocument } from "../../src/landing/client/commands/schemas.ts";
import { writingTo } from "../../src/platform/fs/durable.ts";
import { shell } from "../../src/platform/process/shell.ts";
import type { Context } from "../context.ts";
import type { Flags } from "../args/spec.ts";
import { agentq, type Finished, makeOrigin } from "./scratch-agents.ts";
import { shortOid } from "../../src/git/objects/oid.ts";

type Files = Readonly<Record<string, string>>;

const START = {
  "greet.sh": "greet() {\n  echo hello\n}\n\npart() {\n  echo bye\n}\n",
  "visit.sh": "greet\npart\n",
  "banner.sh": "echo ---\n",
  "check.sh": "set -e\n. ./greet.sh\n. ./visit.sh >/dev/null\n. ./banner.sh >/dev/null\n",
};

const bannerThatCalls = (name: string): Files => ({
  "banner.sh": `${START["banner.sh"]}${name}\n`,
});

const POLL = ["--poll", "0.1"];

const AGENTS: readonly { name: string; work: string; files: Files }[] = [
  {
    name: "ada",
    work: "Rename greet() to welcome()",
    files: {
      "greet.sh": START["greet.sh"].replace("greet", "welcome"),
      "visit.sh": START["visit.sh"].replace("greet", "welcome"),
    },
  },
  {
    name: "ben",
    work: "Lengthen the goodbye",
    files: { "greet.sh": START["greet.sh"].replace("bye", "goodbye") },
  },
  { name: "cy", work: "Call greet() in the banner", files: bannerThatCalls("greet") },
];

type Outcome = ResultDocument & { readonly agent: string };

interface Story {
  readonly allPassAlone: boolean;
  readonly results: readonly Outcome[];
  readonly repair: Outcome;
  readonly status: StatusDocument;
}

function describe({ agent, number, landed, reason }: Outcome): string {
  return `  ${agent}'s task ${number} ${
    landed ? `landed as ${shortOid(landed)}` : `did not land: ${reason}`
  }`;
}

/** Plays the loop that AGENTS.md teaches, and tells each step. */
async function play({ signal, progress }: Context, dir: string): Promise<Story> {
  function call(
    agent: string,
    args: readonly string[],
    cwd = join(dir, agent),
  ): Promise<Finished> {
    const polls = args[0] === "submit" || args[0] === "wait";
    return agentq(dir, cwd, agent, signal, polls ? [...args, ...POLL] : args);
  }
  async function ask<T>(agent: string, args: readonly string[]): Promise<T> {
    return (await call(agent, args)).document as T;
  }
  function edit(agent: string, files: Files): void {
    for (const [file, content] of Object.entries(files)) {
      const path = join(dir, agent, file);
      writingTo(path, () => writeFileSync(path, content));
    }
  }
  async function submit(agent: string): Promise<Outcome> {
    return { agent, ...await ask<ResultDocument>(agent, ["submit", "--background"]) };
  }
  async function wait(submitted: Outcome): Promise<Outcome> {
    const { agent } = submitted;
    const { results } = await ask<{ results: ResultDocument[] }>(agent, ["wait"]);
    const outcome = { agent, ...results.at(-1) ?? submitted };
    // `wait` may end early to warn of a failure that is not yet confirmed.
    if (results.at(-1)?.outcome === "queued") return await wait(submitted);
    progress.line(describe(outcome));
    return outcome;
  }
  const clone = (agent: string): Promise<unknown> =>
    call(agent, ["clone", join(dir, "origin.git"), agent], dir);

  await clone("ada");
  await call("ada", ["init", "--verify-cmd", `${shell()} check.sh`]);
  await call("ada", ["submit", "-m", "Set up agentq"]);
  for (const { name } of AGENTS.slice(1)) await clone(name);

  progress.line("Each agent tests its own change with agentq try.");
  let allPassAlone = true;
  for (const { name, work, files } of AGENTS) {
    edit(name, files);
    await call(name, ["commit", "-m", work]);
    const passes = (await call(name, ["try"])).code === 0;
    progress.line(`  ${name}'s "${work}" ${passes ? "passes" : "fails"}`);
    allPassAlone &&= passes;
  }

  progress.line("Each runs agentq submit, which tests the combination.");
  // They queue in turn, because the later of two colliding tasks is the one that is refused.
  const queued: Outcome[] = [];
  for (const { name } of AGENTS) queued.push(await submit(name));
  const results: Outcome[] = [];
  for (const submitted of queued) results.push(await wait(submitted));

  const task = String(results.at(-1)!.number);
  progress.line(`cy runs agentq reopen ${task}, calls welcome() instead, and submits again.`);
  await call("cy", ["reopen", task]);
  edit("cy", bannerThatCalls("welcome"));
  const repair = await wait(await submit("cy"));
  return { allPassAlone, results, repair, status: await ask("ada", ["status"]) };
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
    const { allPassAlone, results, repair, status } = await play(context, dir);
    const good = allPassAlone && results.every(({ agent, outcome }) =>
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
          good
            ? "All three tasks are on main. The broken combination never got there."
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
