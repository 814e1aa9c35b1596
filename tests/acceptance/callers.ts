/** The ways in which an agent calls agentq. */
import { Client } from "@modelcontextprotocol/client";
import { StdioClientTransport } from "@modelcontextprotocol/client/stdio";
import assert from "node:assert/strict";
import { binary, run, type StartOptions } from "../e2e/harness/agent.ts";
import { tempDir } from "../helpers/git.ts";

export interface Place {
  /** The agent's working copy. */
  readonly dir: string;
  /** The main working copy of its repository. */
  readonly clone: string;
  readonly env: Record<string, string>;
}

export interface Answer {
  readonly outcome: "landed" | "refused" | "queued";
  readonly ticket: number;
  /** All that the agent reads. */
  readonly text: string;
}

export interface Caller {
  submit(message: string, waitSeconds: number): Promise<Answer>;
  wait(ticket: number): Promise<Answer>;
  /** Submits in the background. A repair needs no message. */
  queue(message?: string): Promise<void>;
  /** Waits for all tasks, and returns the one that needs a repair, if any. */
  waitForTasks(input?: { leaveUnsubmitted: boolean }): Promise<string | undefined>;
  reopen(task: string): Promise<void>;
  abandon(ticket: number): Promise<void>;
  sync(): Promise<void>;
  close?(): Promise<void>;
}

const OUTCOMES = { 0: "landed", 1: "refused", 3: "queued" };

export async function shell(place: Place, options: StartOptions = {}): Promise<Caller> {
  async function answer(...args: string[]): Promise<Answer> {
    const { status, stdout, stderr } = await run(place, args, options);
    const [outcome, text] = [OUTCOMES[status], stderr + stdout];
    assert.ok(outcome, `${args.join(" ")} exited ${status}:\n${text}`);
    const limit = outcome === "refused" ? 60 : 10;
    assert.ok(text.trimEnd().split("\n").length <= limit, `more than ${limit} lines:\n${text}`);
    return { outcome, text, ticket: Number(/ticket (\d+)/i.exec(stdout + stderr)?.[1]) };
  }
  async function succeed(...args: string[]): Promise<void> {
    const { status, stdout, stderr } = await run(place, args, options);
    assert.equal(status, 0, stderr + stdout);
  }
  async function waitForTasks(input = {}): Promise<string | undefined> {
    const { status, stdout, stderr } = await run(place, [
      "wait",
      "--wait-timeout",
      "60",
      ...input.leaveUnsubmitted ? ["--leave-unsubmitted"] : [],
    ], options);
    if (status === 3) return await waitForTasks(input);
    const task = /agentq reopen (\d+)/.exec(stdout)?.[1];
    assert.equal(status, task ? 1 : 0, stderr + stdout);
    return task;
  }
  return {
    submit: (message, seconds) => answer("submit", "-m", message, "--wait-timeout", `${seconds}`),
    wait: (ticket) => answer("wait", `${ticket}`, "--wait-timeout", "60"),
    queue: (message) => succeed("submit", ...message ? ["-m", message] : [], "--background"),
    waitForTasks,
    reopen: (task) => succeed("reopen", task),
    abandon: (ticket) => succeed("abandon", `${ticket}`, "--keep-above"),
    sync: () => succeed("sync"),
  };
}

/** Each call runs in bubblewrap. Only the repository and TMPDIR are writable, so the home is not. */
export function sandbox(place: Place): Promise<Caller> {
  const TMPDIR = tempDir();
  const wrapper = [
    ...["/usr/bin/bwrap", "--ro-bind", "/", "/", "--dev", "/dev"],
    // The scratch directory may be below /dev, which was just covered.
    ...["--ro-bind", place.env.TMPDIR, place.env.TMPDIR],
    ...[TMPDIR, place.clone, place.dir].flatMap((dir) => ["--bind", dir, dir]),
  ];
  return shell(place, { wrapper, env: { TMPDIR } });
}

/** The server starts in the main working copy, and each call names the agent's own. */
export async function mcp({ dir, clone, env }: Place): Promise<Caller> {
  const client = new Client({ name: "test", version: "1" });
  const args = ["mcp", "--call-timeout", "2"];
  await client.connect(new StdioClientTransport({ command: binary(), args, cwd: clone, env }));
  async function call(name: string, input: object) {
    const result = await client.callTool({ name, arguments: { ...input, repo: dir } });
    // The call ended before there was a ticket, and its hint says to repeat it.
    if (result.structuredContent.error?.code === "wait-timeout") return call(name, input);
    const { text } = result.content[0];
    assert.ok(!result.isError, text);
    assert.equal(result.structuredContent.repo, dir);
    return { ...result.structuredContent, text };
  }
  return {
    submit: (message) => call("submit", { message }),
    wait: (ticket) => call("wait", { ticket }),
    queue: (message) => call("submit", { message, background: true }),
    async waitForTasks(input = {}) {
      let document = await call("wait", input);
      while (document.outcome === "queued") document = await call("wait", input);
      return document.outcome === "done" ? undefined : `${document.results.at(-1).number}`;
    },
    reopen: (task) => call("reopen", { task }),
    abandon: (task) => call("abandon", { task, keepAbove: true }),
    sync: () => call("sync", {}),
    close: () => client.close(),
  };
}
