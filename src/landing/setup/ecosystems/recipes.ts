/** Reads what the tasks of make, just and Task run, and what a project's shell scripts do. It errs towards too much. */
import type { Project } from "../project.ts";
import { parseManifest } from "./manifest.ts";
import { expandScripts } from "./scripts.ts";

export const MAKEFILES: readonly string[] = ["GNUmakefile", "makefile", "Makefile"];

export const RECIPE_FILES: ReadonlyMap<string, readonly string[]> = new Map([
  ["make", MAKEFILES],
  ["just", ["justfile", "Justfile", ".justfile"]],
  ["task", ["Taskfile.yml", "Taskfile.yaml"]],
]);

/** The commands of each task, the default one first. A prerequisite appears as a call of `program`. */
export function recipesOf({ has, read }: Project, program: string): Map<string, string> {
  const file = RECIPE_FILES.get(program)?.find(has);
  if (file === undefined) return new Map();
  if (program === "task") return taskfileRecipes(read(file));
  const included = [...read(file).matchAll(/^-?include +(\S+)/gm)].map(([, path]) => read(path!));
  const text = withValues([read(file), ...included].join("\n").replace(/\\\n/g, " "));
  const header = program === "make"
    ? /^(\w[\w ./-]*)::?(?![:=])([^#;\n]*);?/
    : /^@?([\w-]+)(?: [^:\n]*)?:(?!=)([^#\n]*)/;
  const recipes = new Map<string, string>();
  for (const rule of text.split(/\n(?=[^\s#])(?!ifn?(?:eq|def)\b|else\b|endif\b)/)) {
    const [line = "", names = "", prerequisites = ""] = header.exec(rule) ?? [];
    for (const name of names.split(" ").filter(Boolean)) {
      const commands = [
        recipes.get(name) ?? "",
        `${program} ${prerequisites}`,
        rule.slice(line.length),
      ];
      recipes.set(name, commands.join("\n"));
    }
  }
  return recipes;
}

/** Fills in the short variables of a Makefile, which often name its tools. */
function withValues(text: string): string {
  const values = new Map([["MAKE", "make"]]);
  for (const [, name, value] of text.matchAll(/^(\w+)[ \t]*[:?]?=[ \t]*(.{0,200})$/gm)) {
    if (!values.has(name!)) values.set(name!, value!);
  }
  return text.replace(/\$[({](\w+)[)}]/g, (use, name) => values.get(name) ?? use);
}

function taskfileRecipes(text: string): Map<string, string> {
  const tasks = text.split(/^tasks:.*/m)[1] ?? "";
  const indent = /^ +(?=\w)/m.exec(tasks)?.[0] ?? "";
  return new Map(
    tasks.split(new RegExp(`\n${indent}(?=\\w)`)).slice(1).map((task) => [
      task.split(/:(\s|$)/)[0]!,
      task.replace(/^\S+|^ *(desc|summary):.*|\bcmds?:/gm, "")
        .replace(/\b(task|deps):|- (?=[\w:-]+$)/gm, "task "),
    ]),
  );
}

/** The text of a command and of the tasks and scripts that it may run, without comments, messages and file handling. */
export function expandRecipes(files: Project, command: string): string {
  const recipes = new Map([...RECIPE_FILES.keys()].map((name) => [name, recipesOf(files, name)]));
  const texts = new Set([command]);
  const add = (text: string = "") =>
    texts.add(
      text.replace(/(^|\s)#.*|\[ -\w \S+|\b(echo|printf|cp|mv|chmod) ("[^"\n]*"|[^&;|\n])*/gm, ""),
    );
  for (const text of texts) {
    for (const [, program, operands] of text.matchAll(/\b(make|just|task) ([^&;|\n]*)/g)) {
      for (const name of operands!.split(/[\s,()[\]]+/)) add(recipes.get(program!)!.get(name));
    }
    for (const path of text.match(/[\w./-]+/g) ?? []) {
      if (!/\.(ba)?sh$|\/[\w-]+$/.test(path)) continue;
      const script = files.read(path.replace(/^\.\//, ""));
      if (/sh$|\bscripts?\//.test(path) || script.startsWith("#!")) add(script);
    }
  }
  const scripts = parseManifest(files.read("package.json"))?.scripts ?? {};
  return expandScripts([...texts].join("\n"), scripts, []);
}
