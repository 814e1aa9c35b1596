import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { GLOBAL_FLAGS } from "../../cli/args/spec.ts";
import { COMMANDS } from "../../cli/specs/table.ts";
import {
  command,
  type CommandName,
  DEFAULTS,
  KEPT_FLAGS,
  keptBy,
} from "../../src/advice/command.ts";
import { spell, withCallerFlags } from "../../src/advice/spell.ts";
import { type Advice, advice } from "../../src/advice/text.ts";
import { AgentqError } from "../../src/errors.ts";
import type { Result, Ticket } from "../../src/landing/queue/chain/messages.ts";
import { reportFor, storedReport } from "../../src/landing/queue/chain/report-commands.ts";

const CALLER = { remote: "origin", branch: "release", verifyCmd: "make test", waitTimeout: 60 };

test("a command keeps those of the caller's flags that it takes", () => {
  const spelled = withCallerFlags(() => CALLER, () => [
    spell("submit", { include: ["a", "b", "a"] }),
    spell("submit", { branch: "next", verifyCmd: null, waitTimeout: undefined }),
    spell("wait", 0),
    spell("show", 3, { log: true }),
    spell("commit", { message: "MSG" }),
  ]);
  assert.deepEqual(spelled, [
    "agentq submit --include a --include b --verify-cmd 'make test' --branch release --wait-timeout 60",
    "agentq submit --branch next --wait-timeout 60",
    "agentq wait 0 --branch release --wait-timeout 60",
    "agentq show 3 --log --branch release",
    "agentq commit -m MSG",
  ]);
});

test("a command is one line, from which a shell reads each value back", () => {
  for (const title of ["it's $HOME", "a\nb\t100% \\n 'é'", "-x", "-\x1b[2J\x85", "`id`; *"]) {
    const line = spell("submit", { title });
    assert.doesNotMatch(line, /\p{Cc}/u);
    const read = execFileSync("sh", ["-c", `agentq() { printf '%s=' "$@"; }; ${line}`]).toString();
    assert.equal(read, `submit=--title=${title}=`);
  }
});

test("concurrent calls do not mix their flags", async () => {
  const call = (branch: string): Promise<string> =>
    withCallerFlags(() => ({ branch }), () => setImmediate().then(() => spell("sync")));
  assert.deepEqual([...await Promise.all([call("a"), call("b")]), spell("sync")], [
    "agentq sync --branch a",
    "agentq sync --branch b",
    "agentq sync",
  ]);
});

test("a default hint has the caller's flags, and what a lander publishes does not", () => {
  const error = withCallerFlags(() => CALLER, () => new AgentqError("needs-sync", ""));
  assert.match(error.hint, /^Run agentq sync --branch release, which/);
  assert.match(error.advice.text, /^Run agentq sync, which/);
});

function resultOf(report: Advice, ticket: Partial<Ticket> = {}): Result {
  const { text, commands } = storedReport(report, ticket as Ticket);
  return JSON.parse(JSON.stringify({ report: text, agentq: { commands } }));
}

test("a reader spells the lander's commands, and leaves a check's output alone", () => {
  const output = "🙂 Run agentq submit\n".repeat(300);
  const report = advice`${command("sync")}\n${output}Run ${command("submit")}\n`;
  assert.equal(
    reportFor(resultOf(report, { verify_cmd: "true" }), { branch: "b", noWait: true }),
    "🙂 Run agentq submit\n".repeat(199) +
      "Run agentq submit --verify-cmd true --branch b --no-wait",
  );
});

test("commands that are unknown, malformed or misplaced stay as they were written", () => {
  const report = "agentq frob, agentq sync";
  const sync = { ...command("sync"), at: 13 };
  const read = (commands: unknown) => reportFor({ report, agentq: { commands } } as Result, CALLER);
  for (const commands of [undefined, 7, [null], [{ ...sync, at: 2 }], [{ ...sync, at: -1 }]]) {
    assert.equal(read(commands), report);
  }
  assert.equal(read([{ ...sync, name: "frob", at: 0 }, sync, sync]), `${report} --branch release`);
});

test("each command takes the flags that it keeps, with the same defaults", () => {
  for (const name of Object.keys(KEPT_FLAGS) as CommandName[]) {
    const { flags = [] } = COMMANDS.find(({ path }) => path.join(" ") === name);
    for (const kept of keptBy(name)) {
      const spec = [...flags, ...GLOBAL_FLAGS].find((one) =>
        one.name.replaceAll("-", "") === kept.toLowerCase()
      );
      assert.ok(spec, `${name} does not take ${kept}`);
      if (spec.default !== undefined) assert.equal(String(DEFAULTS[kept]), spec.default);
    }
  }
});
