/** Reads the tasks of make, just and Task. */
import { parse as parseYaml } from "yaml";
import * as z from "zod/mini";
import type { Project } from "../project.ts";
import { inFolder } from "./ecosystem.ts";

type Recipes = ReadonlyMap<string, string>;

export const RECIPE_FILES: ReadonlyMap<string, readonly string[]> = new Map([
  ["make", ["GNUmakefile", "makefile", "Makefile"]],
  ["just", ["justfile", "Justfile", ".justfile"]],
  ["task", ["Taskfile.yml", "Taskfile.yaml"]],
]);

/** Every prerequisite asks for its file again. */
let lastParsed: { program: string; text: string; recipes: Recipes } | undefined;

/** The script of each task, the default one first. A prerequisite appears as a call of `program`. */
export function recipesOf({ has, read }: Project, program: string): Recipes {
  const file = RECIPE_FILES.get(program)?.find(has);
  if (file === undefined) return new Map();
  if (program === "task") return taskfileRecipes(read(file));
  const included = [...read(file).matchAll(/^-?include +(\S+)/gm)].map(([, path]) => read(path!));
  const text = [read(file), ...included].join("\n");
  if (lastParsed?.text !== text || lastParsed.program !== program) {
    lastParsed = { program, text, recipes: parseRecipes(text, program) };
  }
  return lastParsed.recipes;
}

function parseRecipes(source: string, program: string): Recipes {
  const joined = source.replace(/\\\n/g, " ");
  // An expression of just stands for unknown words, as a variable of the shell does.
  const text = withValues(program === "just" ? joined.replace(/\{\{.*?\}\}/g, "$value") : joined);
  const header = program === "make"
    ? /^(\w[\w ./-]*)::?(?![:=])([^#;\n]*);?/
    : /^@?([\w-]+)(?: [^:\n]*)?:(?!=)([^#\n]*)/;
  const recipes = new Map<string, string>();
  for (const rule of text.split(/\n(?=[^\s#])(?!ifn?(?:eq|def)\b|else\b|endif\b)/)) {
    const [line = "", names = "", after = ""] = header.exec(rule) ?? [];
    const prerequisites = after.includes("=") ? [] : after.match(/[^\s|&]+/g) ?? [];
    // Each line has its own shell, and a leading dash ignores its failure.
    const lines = rule.slice(line.length).replace(/^\s*@?-(.*)/gm, "$1 || true")
      .replace(/^[\s@+]*(.+)/gm, "($1\n)").replaceAll("$$", "$");
    const own = /^ifn?(eq|def)\b/m.test(rule) ? `{ ${lines}\n}` : lines;
    for (const name of names.split(" ").filter(Boolean)) {
      const calls = prerequisites.map((task) => `${program} ${task}`);
      recipes.set(name, [...calls, recipes.get(name) ?? "", own].join("\n"));
    }
  }
  return recipes;
}

/** Fills in the short variables of a Makefile, which often name its tools. */
function withValues(text: string): string {
  const values = new Map(Object.entries({ MAKE: "make", CC: "cc", CXX: "c++", AR: "ar" }));
  for (const [, name, value] of text.matchAll(/^(\w+)[ \t]*[:?]?=[ \t]*(.{0,200})$/gm)) {
    if (!values.has(name!)) values.set(name!, value!);
  }
  return text.replace(/\$[({](\w+)[)}]/g, (use, name) => values.get(name) ?? use);
}

const call = z.pipe(z.object({ task: z.string() }), z.transform(({ task }) => `task ${task}`));
const cmd = z.pipe(z.object({ cmd: z.string() }), z.transform(({ cmd }) => cmd));
/** An entry of another form is a command that `init` does not know. */
const entry = z.catch(z.union([z.string(), call, cmd]), "?");
const entries = z.catch(z.array(entry), []);
const task = z.object({
  deps: entries,
  cmds: entries,
  cmd: z.optional(entry),
  dir: z.catch(z.string(), ""),
});

function taskfileRecipes(text: string): Map<string, string> {
  try {
    const tasks = Object.entries(parseYaml(text, { logLevel: "error" }).tasks);
    return new Map(tasks.map(([name, value]) => {
      const { deps, cmds, cmd = "", dir } = task.safeParse(value).data ??
        task.parse({ cmds: [value].flat() });
      const lines = [...deps.map((one) => one.replace(/^(task )?/, "task ")), ...cmds, cmd]
        .map((line) => line.startsWith("task ") ? line : `(${inFolder(dir, `${line}\n`)})`);
      return [name, lines.join("\n")];
    }));
  } catch {
    // Task reports what is wrong with the file.
    return new Map();
  }
}
