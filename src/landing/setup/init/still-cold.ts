/** Says what `warm` has not prepared. It reads the branch's settings, and runs nothing. */
import { shellWord } from "../../../advice/shell-word.ts";
import { spell } from "../../../advice/spell.ts";
import { abridged } from "../../../platform/format.ts";
import type { BranchConfig } from "../../settings/branch-config.ts";
import { readCommands, type ShellCommand } from "./shell.ts";

const INSTALL =
  /(^|[ /])((npm|pnpm|yarn|bun|bundle|pip3?|poetry|composer) install|npm ci|uv sync)( |$)/;
/** These build the checkout's own packages. */
const ONLY_BUILDS = /^(uv sync .*--offline|.* poetry install --only-root)$/;
const MAX_NAMED = 3;
const MAX_COMMAND_LENGTH = 80;

/** @param hasRunChecks whether the warm-up has included the checks */
export function whatStaysCold(
  { setup, verify }: Pick<BranchConfig, "setup" | "verify">,
  hasRunChecks: boolean,
): string[] {
  if (verify.length === 0) return [];
  const remedy = `To fill those caches, run ${spell("warm", { checks: true })}`;
  if (setup === null && !hasRunChecks) {
    return [
      `Nothing was installed. Whatever the checks download or compile is still cold: ${
        list(verify)
      }. ${remedy}`,
    ];
  }
  const inSetup = installsIn(setup?.run ?? "");
  const isFilled = ({ text, folder }: ShellCommand): boolean =>
    hasRunChecks || inSetup.some((one) => one.text === text && one.folder === folder);
  const installs = verify.flatMap(installsIn);
  const filled = installs.filter(isFilled).map(({ text }) => text);
  const cold = installs.filter((one) => !isFilled(one)).map(({ text }) => text);
  const notes: string[] = [];
  if (setup?.inputs.includes("**")) {
    notes.push(
      'Every file is an input of "setup", so each change installs again. Only the caches that it fills are warm.',
    );
  }
  if (filled.length > 0) {
    notes.push(
      `Every run installs again, because the checks include ${
        list(filled)
      }. Only the package manager's cache is warm.`,
    );
  }
  if (cold.length > 0) {
    notes.push(
      `The checks install by themselves, and what they download is still cold: ${
        list(cold)
      }. ${remedy}`,
    );
  }
  return notes;
}

/** An install in a condition or after `||` runs only if something is missing. */
function installsIn(script: string): ShellCommand[] {
  return readCommands(script).filter(({ words, within }, index, all) =>
    INSTALL.test(words.join(" ")) && !ONLY_BUILDS.test(words.join(" ")) && within !== "block" &&
    all[index - 1]?.next !== "||"
  );
}

function list(commands: readonly string[]): string {
  const named = [...new Set(commands)].map((command) =>
    shellWord(
      command.length > MAX_COMMAND_LENGTH ? `${command.slice(0, MAX_COMMAND_LENGTH)}…` : command,
    )
  );
  return abridged(named, MAX_NAMED);
}
