/** The CLI is a thin layer over the client. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { resolveFlags } from "../../cli/args/settings.ts";
import { describeResult } from "../../cli/output/landing.ts";
import { COMMANDS } from "../../cli/specs/table.ts";
import { documentOfResult, withWarnings } from "../../src/landing/reports/documents/documents.ts";
import { resultDocument } from "../../src/landing/reports/documents/schemas.ts";

const METHODS =
  "submit revert wait land flush status log show stats report cancel pause resume doctor"
    .split(" ");

test("cli/ imports at most 10 files of src/landing", () => {
  const cli = join(import.meta.dirname, "../../cli");
  const imported = new Set(
    readdirSync(cli, { recursive: true }).filter((name) => name.endsWith(".ts")).flatMap((name) =>
      readFileSync(join(cli, name), "utf8").match(/src\/landing\/[^"\s]+(?=")/g) ?? []
    ),
  );
  assert.ok(imported.has("src/landing/client/commands/mod.ts"));
  assert.ok(imported.size <= 10, [...imported].join("\n"));
});

test("each flag is an option of its method, with the same default and minimum", async () => {
  for (const method of METHODS) {
    const { OPTIONS } = await import(`../../src/landing/client/commands/${method}.ts`);
    const { flags = [] } = COMMANDS.find(({ path }) => path.join(" ") === method);
    const defaults = resolveFlags(flags.map((flag) => ({ ...flag, argvOnly: true })), {}, () => []);
    for (const { name, kind, multiple, min } of flags) {
      const schema = OPTIONS.shape[name.replace(/-(.)/g, (_, next) => next.toUpperCase())];
      const where = `${method} --${name}`;
      // These flags choose another method, which returns another document.
      if (
        [
          "status --worktrees",
          "status --key",
          "log --tasks",
          "wait --key",
          "wait --all",
          "wait --leave-unsubmitted",
        ].includes(where)
      ) {
        continue;
      }
      // These name the target, in place of the argument.
      if (["show --key", "revert --key", "cancel --key"].includes(where)) continue;
      assert.ok(schema, where);
      const unset = kind === "boolean" ? false : multiple ? [] : undefined;
      assert.deepEqual(schema.parse(undefined), defaults[name] ?? unset, where);
      if (min === undefined) continue;
      assert.deepEqual(
        [min, min - 1].map((n) => schema.safeParse(n).success),
        [true, false],
        where,
      );
    }
  }
});

test("a result shows what its lander recorded, then the submitter's warnings", () => {
  const [candidate, tip, landed, commit] = [..."abcd"].map((digit) => digit.repeat(40));
  const facts = { blame: "branch", flaky: ["npm test"], method: "squash", accepts: ["f1"] };
  const agentq = { ...facts, warnings: ["lander\nline"], run: { id: "r", machine: "m1", commit } };
  const message = { ticket: 3, candidate, tip, landed, reason: "landed", lander: "l", agentq };
  const document = resultDocument.parse(withWarnings(documentOfResult({ message }), ["own"]));
  assert.deepEqual(document, {
    ...document,
    ...facts,
    machine: "m1",
    verified: commit,
    warnings: ["lander\nline", "own"],
  });
  assert.match(
    describeResult(document),
    /\n {2}warning: lander\\nline\n {2}warning: own\n {2}flaky .*npm test\n/,
  );
});
