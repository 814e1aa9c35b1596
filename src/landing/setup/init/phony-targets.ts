/** Finds the targets of make that a file or folder of the same name would turn off. */
import { RECIPE_FILES, recipesOf } from "./ecosystems/recipes.ts";
import { type Project, subfolder } from "./project.ts";
import { readCommands } from "./shell.ts";
import type { Weakness } from "./weak-checks.ts";

/** @param check the subject of the warning */
export function undeclaredTargets(project: Project, check: string, command: string): Weakness[] {
  return readCommands(command).filter(({ words }) => words[0] === "make").flatMap((call) => {
    const files = subfolder(project, call.folder);
    const makefile = RECIPE_FILES.get("make")!.find(files.has);
    if (makefile === undefined) return [];
    const text = files.read(makefile).replace(/\\\r?\n/g, " ");
    const phony = [...text.matchAll(/^\.PHONY\s*:(.*)/gm)].flatMap(([, names]) =>
      names!.split(/\s+/)
    );
    // The declaration may be in a variable or in another file.
    if (phony.some((name) => name.includes("$")) || /^-?include /m.test(text)) return [];
    const recipes = recipesOf(files, "make");
    const isUndeclared = (name: string): boolean => {
      if (!/^[\w-]+$/.test(name) || phony.includes(name)) return false;
      // Only a target's own recipe is skipped, which is correct if that recipe writes the target.
      const own = recipes.get(name)?.split("\n").filter((line) => line.startsWith("(")) ?? [];
      return own.length > 0 && !own.some((line) => line.includes("$@"));
    };
    return call.words.slice(1).filter(isUndeclared).map((name) => ({
      problem: `${check} would run nothing if a file or folder were called ${name}`,
      remedy: `Add the line ".PHONY: ${name}" to ${makefile}.`,
    }));
  });
}
