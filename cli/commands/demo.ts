/**
 * `agentq demo`: creates a temporary origin and three clones, whose agents submit at the same time from separate
 * processes. Two changes land. The third breaks the checks and is refused.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writingTo } from "../../src/platform/fs/durable.ts";
import { shell } from "../../src/platform/process/shell.ts";
import type { Context } from "../context.ts";
import type { Flags } from "../args/spec.ts";
import { agentq, type Finished, makeOrigin, throwIfFailed } from "./scratch-agents.ts";

const START = {
  "greet.sh": "greet() {\n  echo hello\n}\n\npart() {\n  echo bye\n}\n",
  "check.sh": 'set -e\n. ./greet.sh\ntest -n "$(greet)"\ntest -n "$(part)"\n',
};

const AGENTS = [
  {
    name: "ada",
    work: "say hello to everyone",
    files: { "greet.sh": START["greet.sh"].replace("hello", "hello, everyone") },
  },
  {
    name: "ben",
    work: "a longer goodbye",
    files: { "greet.sh": START["greet.sh"].replace("bye", "goodbye") },
  },
  {
    name: "cy",
    work: "a stricter check that nothing passes yet",
    files: { "check.sh": `${START["check.sh"]}test "$(greet)" = bonjour\n` },
  },
];

function sentence(finished: Finished, work: string): string {
  const { document, agent } = finished;
  const ticket = `ticket ${document.ticket}`;
  if (document.outcome === "landed") {
    return `${ticket}  ${agent} (${work}): landed as ${String(document.landed).slice(0, 12)}`;
  }
  return `${ticket}  ${agent} (${work}): ${document.outcome}, ${document.reason}`;
}

export async function run(
  context: Context,
  _args: readonly string[],
  flags: Flags,
): Promise<number> {
  const dir = mkdtempSync(join(tmpdir(), "agentq-demo-"));
  const origin = join(dir, "origin.git");
  try {
    context.progress.line(`an origin and three clones in ${dir}`);
    makeOrigin(origin, START);
    const step = async (agent: string, args: readonly string[], cwd = join(dir, agent)) => {
      const finished = await agentq(dir, cwd, agent, context.signal, args);
      throwIfFailed(finished);
      return finished;
    };
    for (const { name, work, files } of AGENTS) {
      context.progress.line(
        `${name} runs agentq clone, edits a file and runs agentq commit -m "${work}"`,
      );
      await step(name, ["clone", origin, name], dir);
      for (const [file, content] of Object.entries(files)) {
        const path = join(dir, name, file);
        writingTo(path, () => writeFileSync(path, content));
      }
      await step(name, ["commit", "--message", work]);
    }
    const verify = `${shell()} check.sh`;
    context.progress.line(`all three run at once: agentq submit --verify-cmd "${verify}"`);
    const finished = await Promise.all(
      AGENTS.map(({ name, work }) =>
        agentq(dir, join(dir, name), name, context.signal, [
          "submit",
          "--verify-cmd",
          verify,
          "--title",
          work,
          "--poll",
          "0.1",
        ])
      ),
    );
    // Throw only after all have exited, so that the directory is not removed while one is still running.
    finished.forEach(throwIfFailed);
    finished.sort((a, b) => Number(a.document.ticket) - Number(b.document.ticket));
    context.progress.line("ada catches up: agentq sync");
    const synced = await step("ada", ["sync"]);
    const status = await step("ada", ["status"]);
    const { tip } = status.document.snapshot as { tip: string };
    const landed = finished.filter((one) => one.document.outcome === "landed").length;
    const good = landed === 2 && finished.length === 3 && status.document.complete === true &&
      synced.document.head === tip && finished.every((one) =>
        one.code === (one.document.outcome === "landed" ? 0 : 1)
      );
    context.print(
      {
        schema: "agentq.demo/1",
        origin: flags.keep === true ? origin : null,
        results: finished.map((one) => ({ agent: one.agent, ...one.document })),
        status: status.document,
        good,
      },
      () =>
        [
          ...finished.map((one) =>
            sentence(one, AGENTS.find((agent) => agent.name === one.agent)!.work)
          ),
          `main is at ${tip.slice(0, 12)}, ` +
          `the queue is ${status.document.complete ? "empty" : "not empty"}.`,
          good
            ? "Both good changes are on main, merged and checked one after another; the bad one is not."
            : "The demo did not give the expected result. Run agentq doctor to check this machine.",
          ...(flags.keep === true ? [`kept: ${dir}`] : []),
        ].join("\n"),
    );
    return good ? 0 : 2;
  } finally {
    if (flags.keep !== true) rmSync(dir, { recursive: true, force: true });
  }
}
