/**
 * Runs the `console` blocks of a Markdown page. A line that starts with `$ ` is a command, and the
 * lines below it are its output. `NAME$ ` runs the command in the directory NAME. In the output,
 * `...` stands for any number of lines.
 */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { symlinkSync } from "node:fs";
import { resolve } from "node:path";
import process from "node:process";
import { text } from "node:stream/consumers";
import { runInTerminal } from "../../../scripts/terminal.ts";
import { tempDir } from "../../helpers/git.ts";
import { binary } from "../harness/agent.ts";

const SEPARATOR = "--- next command ---";

export function stepsOf(markdown) {
  const steps = [];
  for (const [, block] of markdown.matchAll(/^```console\n([^]*?)\n```$/gm)) {
    for (const line of block.split("\n")) {
      const prompt = /^(\w*)\$ (.*)/.exec(line);
      if (prompt) steps.push({ directory: prompt[1], command: prompt[2], expected: [] });
      else steps.at(-1).expected.push(line);
    }
  }
  return steps;
}

/** The steps above and below a heading, for a page with two stories that need different projects. */
export function stepsAround(markdown, heading) {
  const parts = markdown.split(`\n## ${heading}\n`).map(stepsOf);
  assert.equal(parts.length, 2, `the page must have one heading "${heading}"`);
  assert.ok(parts.every((steps) => steps.length > 0), `no steps on one side of "${heading}"`);
  return { above: parts[0], below: parts[1] };
}

/** Hides commit ids, machine names and times, and the column widths that depend on them. */
const normalise = (line) =>
  line.replace(/\b([0-9a-f]{12}|[0-9a-f]{40})\b/g, "ID")
    .replace(/ran on \S+,/, "ran on MACHINE,")
    .replace(/\b(\d+m ?)?[\d.]+s\b|\b\d+ ms\b/g, "TIME")
    .replace(/(?<= )(~TIME left|soon)$/, "ETA")
    .replace(/(?<=\S)\s+/g, " ");

export function matches(expected, output) {
  const pattern = expected.map((line) =>
    line === "..." ? "(?:.*\n)*" : `${normalise(line).replace(/[^\w ]/g, "\\$&")}\n`
  );
  return new RegExp(`^${pattern.join("")}$`).test(output.split("\n").map(normalise).join("\n"));
}

const runPiped = (script, options) =>
  text(spawn("sh", ["-c", script], { ...options, stdio: ["ignore", "pipe", "inherit"] }).stdout);

/**
 * Runs the steps in one shell that starts in `cwd`, and compares the output of each. It does not block, so the
 * origin's server can be in this process.
 * @param standIns pairs of a text or pattern in the output, such as a temporary path, and what the page shows for it
 * @param inTerminal whether the page shows what stays on a terminal's screen, and not what a pipe gets
 */
export async function replay(steps, cwd, { env = {}, standIns = [], inTerminal = false } = {}) {
  const bin = tempDir();
  symlinkSync(resolve(binary()), `${bin}/agentq`);
  // Each command sees the exit code of the one before it, as it would at a prompt.
  const script = steps.map(({ directory, command }) =>
    `${directory && `cd "$START/${directory}"`}\n(exit $status)\n${command}\n` +
    `status=$?; echo "${SEPARATOR}"`
  );
  const whole = ["exec 2>&1; status=0", ...script].join("\n");
  const options = {
    cwd,
    env: {
      PATH: `${bin}:${process.env.PATH}`,
      HOME: tempDir(),
      AGENTQ_TEST_PROC_STAT: "/dev/null",
      TMPDIR: tempDir(),
      GIT_CONFIG_NOSYSTEM: "1",
      START: cwd,
      ...env,
    },
  };
  let printed = inTerminal
    ? (await runInTerminal(whole, options)).screen
    : await runPiped(whole, options);
  for (const [real, shown] of standIns) printed = printed.replaceAll(real, shown);
  const outputs = printed.split(`${SEPARATOR}\n`);
  assert.equal(outputs.length, steps.length + 1, `the shell stopped early:\n${printed}`);
  for (const [index, { command, expected }] of steps.entries()) {
    assert.ok(
      matches(expected, outputs[index]),
      `$ ${command}\nThe page shows:\n${expected.join("\n")}\nThe output is:\n${outputs[index]}`,
    );
  }
}
