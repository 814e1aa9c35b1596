/** Finds the commands and tasks that a project checks itself with, and that no check runs. */
import type { Command, LeftOut } from "./ci/types.ts";
import { inFolder } from "./ecosystems/ecosystem.ts";
import type { FoundPackage } from "./ecosystems/find-packages.ts";
import { RECIPE_FILES, recipesOf } from "./ecosystems/recipes.ts";
import { inOrder, kindOfName } from "./kinds.ts";
import { joinPath, type Project } from "./project.ts";
import { identityOf, reach } from "./reach.ts";
import { readCommands, type ShellCommand } from "./shell.ts";

const TARGETS = ["test", "tests", "check", "lint", "typecheck"];

/** A suite without `--forbid-only` still runs, and gets a warning of its own. */
const suiteOf = (command: ShellCommand): string =>
  identityOf(command).replace(/( --)? --forbid-only$/, "");

/** Those of `candidates`, and of the usual tasks of make, just and Task, that `checks` do not reach. */
export function notReached(
  project: Project,
  candidates: readonly LeftOut[],
  checks: readonly string[],
): LeftOut[] {
  const targets = [...RECIPE_FILES].flatMap(([program, files]) =>
    [...recipesOf(project, program).keys()].filter((name) => TARGETS.includes(name)).map((
      name,
    ): LeftOut => ({
      source: files.find(project.has)!,
      step: `${program} ${name}`,
      reason: "init cannot tell whether the checks cover it",
      kinds: inOrder([kindOfName(name)]),
    }))
  ).filter((target) => !candidates.some(({ step }) => step === target.step));
  const reached = checks.flatMap((check) => reach(project, check)).map(suiteOf);
  return [...candidates, ...targets].filter(({ step, command, source }) => {
    const own = readCommands(command ?? step, command ? source : "").filter(({ words }) =>
      words[0] !== "cd"
    );
    return own.length === 0 ||
      !own.map(suiteOf).every((one) =>
        reached.some((other) => `${other} -- `.startsWith(`${one} -- `))
      );
  });
}

/** The usual scripts of a package, for the kinds that its check lacks. */
export function unusedScripts(
  { folder, scripts = [] }: FoundPackage,
  commands: readonly Command[],
  listed: readonly LeftOut[],
): LeftOut[] {
  const covered = commands.flatMap(({ kinds }) => kinds);
  const isListed = (run: string) =>
    listed.some(({ step }) => step === run || step === run.replace(" run ", " "));
  const unused = scripts.filter(({ run, kind }) => !covered.includes(kind) && !isListed(run));
  return unused.map(({ run, kind, hazard }) => ({
    source: joinPath(folder, "package.json"),
    step: inFolder(folder, run),
    reason: hazard?.reason ?? "init did not see a CI run it",
    kinds: [kind],
  }));
}
