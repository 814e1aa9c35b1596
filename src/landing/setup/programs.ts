/** Finds the programs that the commands in `agentq.json` name and this machine lacks. It runs nothing. */
import type { BranchConfig } from "../checks/branch-config.ts";
import { isInstalled } from "../checks/sandbox.ts";
import { splitScript } from "./ci/shell.ts";

const BUILT_IN =
  /^(alias|cd|command|echo|exec|exit|false|hash|kill|printf|pwd|read|set|shift|test|time|trap|true|type|ulimit|umask|unset|wait)$/;
/** A name or an absolute path. A relative path may be the result of a build. */
const PROGRAM = /^(\w[\w.+-]*|\/[\w./+-]+)$/;
/** The programs after this may be ones that the setup installs. */
const CHANGES_PATH = /(^|[;&(\n])\s*(\.|source|eval)\s|\bPATH=/;

export function missingPrograms({ setup, verify, sandbox }: BranchConfig): string[] {
  // A sandbox may have programs of its own.
  if (sandbox.length > 0) return [];
  const programs = [setup?.run ?? "", ...verify].flatMap(programsOf);
  return [...new Set(programs)].filter((program) => !isInstalled(program));
}

function programsOf(script: string): string[] {
  if (/\$\(|`|\b(then|do|esac)\s/.test(script)) return [];
  const known = script.split(CHANGES_PATH)[0]!.replace(/(^|&& )\(+|\)+(?= &&|$)/g, "$1");
  return splitScript(known, "").flatMap(({ words }) => {
    if (words.includes("||")) return [];
    const program = words.find((word, i) =>
      !/^(env$|-|\w+=)/.test(word) && words[i - 1] !== "-u"
    ) ?? "";
    return PROGRAM.test(program) && !BUILT_IN.test(program) ? [program] : [];
  });
}
