/** Finds checks that prove less than they seem to. It reads their commands, and only ever leads to a warning. */
import { Buffer } from "node:buffer";
import { isAgentqError } from "../../errors.ts";
import { type BranchConfig, CONFIG_FILE, parseBranchConfig } from "../checks/branch-config.ts";
import { passedOver } from "./ecosystems/passed-over.ts";
import type { Project } from "./project.ts";

export interface Weakness {
  /** A clause. */
  readonly problem: string;
  readonly remedy: string;
}

/** Commands that prepare a test or feed one, and test nothing themselves. */
const PREPARES =
  /^(?:\.|source|cd|export|unset|set|trap|umask|ulimit|echo|printf|cat|find|ls|git ls-files|git diff --name-only|grep|sort|yes|mkdir|rm|cp|touch|sleep|exit|if|elif|for|while|until|fi|done)(?:\s|$)/;
/** Escapes, quotations, substitutions and comments, in which an operator means nothing to the outer shell. */
const OPAQUE = /\\[^]|'[^']*'|"(?:\\[^]|[^"\\])*"|\$\([^()]*\)|`[^`]*`|(?<!\S)#.*/g;
const LAST_COMMIT = /\bHEAD(?:~1?|\^1?)(?![\d{^~])/;

function mayTest(command: string): boolean {
  const words = command.replace(/^(?:[\s(){}!]|(?:then|else|do)\b|\w+=\S*)*/, "");
  return words !== "" && !PREPARES.test(words);
}

/** How a failure within the command can get lost. A shell gives the exit code of the last command that it ran. */
function hiddenFailure(command: string): "pipe" | "sequence" | null {
  // The command looks at exit codes itself, or its lines may be data.
  if (/\$\?|PIPESTATUS|<<|\besac\b/.test(command)) return null;
  const bare = command.replace(OPAQUE, (text) => /^(#|\\\n)/.test(text) ? " " : "x")
    .replace(/(&&|\|)\s+/g, "$1 ");
  const feeders = bare.split(/&&|\|\||[;\n]/).flatMap((pipe) => pipe.split("|").slice(0, -1));
  if (!bare.includes("pipefail") && feeders.some(mayTest)) return "pipe";
  // Even with set -e, only the last command of an && list stops the shell.
  const stopsAtErrors = /\bset\s+(?:-\w*e|-o errexit)/.test(bare);
  const statements = bare.split(/[;\n]/).map((one) => one.trim()).filter(Boolean);
  const isLost = (statement: string, i: number): boolean =>
    i + 1 < statements.length && !/^(?:[)}]|(?:then|do|else|elif|fi)\b)/.test(statements[i + 1]!) &&
    !/\|\||&$/.test(statement) &&
    statement.split("&&").slice(0, stopsAtErrors ? -1 : undefined).some(mayTest);
  return statements.some(isLost) ? "sequence" : null;
}

/** Invalid settings have none, because they are reported elsewhere. */
export function weakChecksIn(project: Project): Weakness[] {
  try {
    return weakChecks(parseBranchConfig(Buffer.from(project.read(CONFIG_FILE) || "{}")), project);
  } catch (error) {
    if (isAgentqError(error, "pins-invalid")) return [];
    throw error;
  }
}

function weakChecks(
  { verify, hosted, batch, parallel }: BranchConfig,
  project: Project,
): Weakness[] {
  const found: Weakness[] = [];
  for (const command of verify) {
    const check = `the check ${JSON.stringify(command)}`;
    const hidden = hiddenFailure(command);
    if (hidden === "pipe") {
      found.push({
        problem: `${check} has a pipe, which hides the exit code of the command before it`,
        remedy: "Remove the pipe, or run the check with bash -o pipefail -c.",
      });
    } else if (hidden === "sequence") {
      found.push({
        problem: `${check} has several commands, and only the exit code of the last one counts`,
        remedy: "Join them all with &&.",
      });
    }
    const last = LAST_COMMIT.exec(command)?.[0];
    if (last && (batch > 1 || parallel > 1)) {
      found.push({
        problem: `${check} compares with ${last}, which covers only the last commit of a batch`,
        remedy: 'Compare with "$AGENTQ_TIP" instead.',
      });
    }
  }
  // The host may run any tests, and a project without checks gets a warning of its own.
  const systems = hosted || verify.length === 0 ? [] : passedOver(project, verify);
  return [
    ...found,
    ...systems.map(({ name, test }) => ({
      problem: `no check seems to run the project's ${name} tests`,
      remedy: `To require them, add ${JSON.stringify({ run: test })} to "verify" in agentq.json.`,
    })),
  ];
}
