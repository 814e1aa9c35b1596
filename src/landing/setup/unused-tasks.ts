/** Finds the test, lint, type and build tasks that a project defines and no check runs. */
import type { Command, LeftOut } from "./ci/types.ts";
import { inFolder } from "./ecosystems/ecosystem.ts";
import type { FoundPackage } from "./ecosystems/find-packages.ts";
import { expandRecipes, RECIPE_FILES, recipesOf } from "./ecosystems/recipes.ts";
import { inOrder, kindOfName } from "./kinds.ts";
import { joinPath, type Project } from "./project.ts";

const TARGETS = ["test", "tests", "check", "lint", "typecheck"];

/** The tasks of make, just and Task that none of `commands` reaches. */
export function unusedRecipes(project: Project, commands: readonly string[]): LeftOut[] {
  const script = expandRecipes(project, commands.join("\n"));
  return [...RECIPE_FILES].flatMap(([program, files]) => {
    const recipes = recipesOf(project, program);
    const isReached = (name: string) =>
      new RegExp(`\\b${program} (.* )?${name}(?![\\w:-])`).test(script);
    return TARGETS.filter((name) => recipes.has(name) && !isReached(name)).map((name) => ({
      source: files.find(project.has)!,
      step: `${program} ${name}`,
      reason: "init cannot tell whether the checks cover it",
      kinds: inOrder([kindOfName(name)]),
    }));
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
