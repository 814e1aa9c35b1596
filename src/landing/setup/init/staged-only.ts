/** Finds linters that read only staged files. A check runs in a clean checkout, so they always pass there. */
import { withoutLaunchers } from "./kinds.ts";
import type { Reached } from "./reach.ts";
import type { Weakness } from "./weak-checks.ts";

interface Linter {
  /** Both patterns are matched against a command from its program on, with a space after each word. */
  readonly call: RegExp;
  /** The options with which it reads other files. */
  readonly unless: RegExp;
  readonly remedy: string;
}

const LINTERS: readonly Linter[] = [
  {
    call: /^(pre[-_]commit|prek) (run |$)/,
    unless: /[ =](-v?[asd]v?|--(all(-files)?|files|from-ref|source|last-commit|directory))[ =]/,
    remedy: "In the check, use its run command with --all-files.",
  },
  {
    call: /^lint-staged /,
    unless: /--(diff|all|version)[ =]/,
    remedy: 'In the check, run it with --diff "$AGENTQ_TIP".',
  },
  {
    call: /^lefthook run (-\S+ )*pre-commit /,
    unless: /[ =](-f|--(all-files|file|files-from-stdin|force))[ =]/,
    remedy: "In the check, run it with --all-files.",
  },
  {
    call: /^(nano-staged|(biome|pretty-quick|dprint|gitleaks) (.* )?--staged) /,
    unless: /--diff /,
    remedy: "In the check, run the linter on all files instead.",
  },
];

/** @param check the subject of the warning */
export function stagedOnly(check: string, reached: readonly Reached[]): Weakness[] {
  const runs = (pattern: RegExp): boolean => reached.some(({ text }) => pattern.test(text));
  if (runs(/^git reset .*--soft\b/)) return [];
  const stagesOutput = runs(/^git add /);
  // A script with conditions often serves both a hook and the CI.
  return reached.filter((one) => !one.isFollowed && !one.isConditional).flatMap((command) => {
    const line = `${withoutLaunchers(command.words).join(" ")} `;
    const options = `${line}${command.passed.join(" ")} `;
    const remedy = readsStagedDiff(line) && !stagesOutput
      ? 'In the check, compare with the branch, as in git diff --cached "$AGENTQ_TIP".'
      : LINTERS.find(({ call, unless }) => call.test(line) && !unless.test(options))?.remedy;
    if (remedy === undefined) return [];
    const problem = `${check} reads only staged files with ${
      JSON.stringify(line.trim())
    }, and nothing is staged in a check`;
    return { problem, remedy };
  });
}

/** Other forms of `git diff --cached` name a commit, or make sure that a build staged nothing. */
function readsStagedDiff(line: string): boolean {
  const options = /^git (?:--no-pager )?diff(?:-index)?( .*)/.exec(line)?.[1]?.split(" -- ")[0] ??
    "";
  const words = options.replace("--diff-filter ", "--diff-filter=").trim().split(" ");
  return /--(cached|staged)\b/.test(options) && /--(name-only|name-status|check)\b/.test(options) &&
    words.every((word) => /^-|^HEAD$|^\.$|\*|\/$/.test(word));
}
