/** An agent that runs the first command that agentq prints, whatever that is. */
import assert from "node:assert/strict";
import type { Clone } from "../world.ts";
import type { Ledger } from "./ledger.ts";

const MAX_HINTS = 5;

const VERB = "agentq (?:submit|sync|start|reopen|abandon|wait|init|commit)";
const VALUE = String.raw`'[^']*'|"[^"]*"|[\w/-]+`;
const CALL = String
  .raw`${VERB}(?: (?:(?:-m|--branch|--title|--verify-cmd) (?:${VALUE})|--[a-z-]+|[0-9a-f]{7,40}\b|[td]?\d+\b))*`;
const COMMAND = new RegExp(`${CALL}(?: && ${CALL})*`);

/** The calls of the first command. After a success, only warnings, hints and `NEXT:` lines ask for something. */
function firstHint(status: number, text: string): string[][] {
  const advice = status === 0
    ? text.match(/^(?:warning|hint|NEXT):.*(?:\n .*)*/gm)?.join("\n")
    : text;
  const calls = COMMAND.exec(advice?.replace(/Only if .*/g, "") ?? "")?.[0].split(" && ") ?? [];
  return calls.map((call) =>
    call.match(/'[^']*'|"[^"]*"|\S+/g).slice(1).map((word) => word.replace(/^(['"])(.*)\1$/, "$2"))
  );
}

export class Member {
  /** The files that it has written, and not yet submitted. */
  unsubmitted: string[] = [];
  questions = 0;

  constructor(readonly clone: Clone, readonly ledger: Ledger) {}

  write(name: string): string {
    this.clone.edit({ added: [`src/${name}:${name}`], removed: [] });
    return `src/${name}`;
  }

  async commit(message: string): Promise<void> {
    await this.clone.must("git", "add", "-A");
    await this.clone.must("git", "commit", "-qm", message);
  }

  /** Runs a command, and obeys until it has succeeded. Asked for a branch, the agent names the one that it means. */
  async pursue(goal: string[], branch = this.ledger.branch): Promise<void> {
    let pending = [goal];
    let isReached = false;
    for (let hints = 0; pending.length > 0;) {
      const command = pending.shift();
      const { status, text } = await this.clone.run("agentq", ...command);
      this.ledger.audit();
      isReached ||= status === 0 && command[0] === goal[0];
      if (status !== 0) this.questions++;
      if (status === 0 && pending.length > 0) continue;
      pending = firstHint(status, text);
      if (pending.length === 0 && status !== 0) {
        assert.match(text, /Repeat the command with --branch/, "The agent cannot go on.");
        pending = [[...command, "--branch", branch]];
      }
      if (pending.length === 0 && !isReached) pending = [goal];
      assert.ok(pending.length === 0 || ++hints <= MAX_HINTS, "The hints do not end.");
    }
  }

  /** Only the agent knows whether fetched commits are its task, so `wait` may ask. It must then recommend nothing. */
  async waitWhileReading(): Promise<void> {
    const { status, text } = await this.clone.run("agentq", "wait");
    this.ledger.audit();
    if (status === 0) return;
    this.questions++;
    assert.deepEqual(firstHint(status, text), []);
    const [, answer] = /somebody else's work, run agentq (.*)/.exec(text) ?? assert.fail(text);
    await this.pursue(answer.split(" "));
  }

  /** Submits, and demands that the files land. */
  async land(files: readonly string[], branch: string, ...flags: string[]): Promise<void> {
    this.ledger.send(files, branch);
    await this.pursue(["submit", ...flags], branch);
    this.ledger.assertLanded(files, branch);
  }

  async submit(...flags: string[]): Promise<void> {
    const files = this.unsubmitted.splice(0);
    if (files.length > 0) await this.land(files, this.ledger.branch, ...flags);
  }
}
