/** Finds the programs that the commands in `agentq.json` name and this machine lacks. It runs nothing. */
import type { BranchConfig } from "../../settings/branch-config.ts";
import { isInstalled } from "../../settings/sandbox.ts";
import { readCommands } from "./shell.ts";

const BUILT_IN =
  /^(alias|cd|command|echo|exec|exit|false|hash|kill|printf|pwd|read|set|shift|test|time|trap|true|type|ulimit|umask|unset|wait)$/;
/** A name or an absolute path. A relative path may be the result of a build. */
const PROGRAM = /^(\w[\w.+-]*|\/[\w./+-]+)$/;

export function missingPrograms({ setup, verify, sandbox }: BranchConfig): string[] {
  // A sandbox may have programs of its own.
  if (sandbox.length > 0) return [];
  const programs = [setup?.run ?? "", ...verify].flatMap(programsOf);
  return [...new Set(programs)].filter((program) => !isInstalled(program));
}

function programsOf(script: string): string[] {
  const commands = readCommands(script);
  if (commands.some(({ within }) => within !== null)) return [];
  // The programs after a change of the path may be ones that the setup installs.
  const end = commands.findIndex(({ text }) => /^(\.|source|eval) |\bPATH=/.test(text));
  return commands.slice(0, end < 0 ? undefined : end).flatMap(({ words, next }, index) => {
    if (next === "||" || commands[index - 1]?.next === "||") return [];
    const program = words.find((word, i) =>
      !/^(env$|-|\w+=)/.test(word) && words[i - 1] !== "-u"
    ) ?? "";
    return PROGRAM.test(program) && !BUILT_IN.test(program) ? [program] : [];
  });
}
