/** Finds the test systems of the top folder that no check mentions, either itself or in a script that it names. */
import type { Project } from "../project.ts";
import { ECOSYSTEMS } from "./find-packages.ts";
import { parseManifest } from "./manifest.ts";
import { expandRecipes, MAKEFILES } from "./recipes.ts";

/** The files that these programs take their commands from. */
const RECIPES = new Map<string, readonly string[]>([
  ["make", MAKEFILES],
  ["just", ["justfile", "Justfile"]],
  ["task", ["Taskfile.yml", "Taskfile.yaml", "deno.json"]],
]);

export function passedOver(
  project: Project,
  checks: readonly string[],
): { name: string; test: string }[] {
  const words = checks.join(" ").match(/[\w./-]+/g) ?? [];
  const files = words.flatMap((word) => RECIPES.get(word) ?? word.replace(/^\.\//, ""))
    .filter((path) => !/^\/|\.\./.test(path));
  const scripts = words.some((word) => /^(npm|pnpm|yarn|bun)$/.test(word))
    ? Object.values(parseManifest(project.read("package.json"))?.scripts ?? {})
    : [];
  const text = [expandRecipes(project, checks.join("\n")), ...files.map(project.read), ...scripts]
    .join("\n");
  // Many projects use CMake only to build.
  const hasCtest = /^\s*(enable_testing\s*\(|include\s*\(\s*CTest)/im.test(
    project.read("CMakeLists.txt"),
  );
  return ECOSYSTEMS.flatMap(({ name, detect, runners }) => {
    if (!runners || runners.test(text) || name === "CMake" && !hasCtest) return [];
    const found = detect(project, []);
    if (typeof found?.test !== "string") return [];
    return {
      name,
      test: [found.install?.run, found.activate, found.test].filter(Boolean).join(" && "),
    };
  });
}
