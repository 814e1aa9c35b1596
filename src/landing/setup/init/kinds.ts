/** Sorts commands into tests, lint, types and build, by the tools that they run or else by their names. */
import { readCommands } from "./shell.ts";

export const KINDS = ["tests", "lint", "types", "build"] as const;
export type CheckKind = typeof KINDS[number];
export type Kind = CheckKind | "other";

type Table = readonly (readonly [CheckKind, RegExp])[];

const firstMatch = (table: Table, text: string): CheckKind | undefined =>
  table.find(([, pattern]) => pattern.test(text))?.[0];

/** Each pattern matches from the name of a program on. */
const TOOLS: Table = [
  ["tests", /^(vitest|jest|_?mocha|ava|tape?|uvu|jasmine|node (--\S+ )*--test) /],
  ["tests", /^(pytest|unittest|rspec|phpunit|pest|ctest|gotestsum|bats) /],
  ["tests", /^(go|cargo|bun|deno|dotnet|rails|manage\.py) (test|nextest) /],
  ["types", /^((vue-)?tsc|tsgo|tsd|flow|svelte-check|deno check|mypy|(based)?pyright|ty|phpstan) /],
  ["lint", /^(\w+-?lint|prettier|biome|oxfmt|dprint|xo|standard(rb)?|knip|rubocop|pint) /],
  [
    "lint",
    /^(ruff|flake8|black|isort|pre-commit|prek|shellcheck|staticcheck|gofu?mp?t|clang-format) /,
  ],
  ["lint", /^(go|cargo|deno) (vet|clippy|fmt|lint) /],
  ["build", /^(tsup|tsdown|rollup|webpack|cmake|(go|cargo|dotnet|vite|next) build|cargo check) /],
];

/** Programs that only run the rest of their command line, with their flags and assignments. */
const WRAPPER =
  /^(-.*|\w+=.*|!|\.|source|(ba)?sh|env|cross-env|time|exec|npx|bunx|pnpm|yarn|uvx?|poetry|bundle|run|python[\d.]*|coverage|c8|nyc)$/;
/** Commands that only print, or handle local files. */
const HARMLESS =
  /^(|echo|printf|set|cd|pwd|ls|cat|cp|mv|rm|rimraf|ln|mkdir|touch|chmod|test|\[+|true|false|:|exit|grep|diff|cmp|sort|head|tail|tee|wc|dirname|which|sleep|git (diff|status|log|ls-files|rev-parse)) /;
/** Installs and compilers. */
const PREPARES =
  /^((npm|pnpm|yarn|bun|bundle|poetry|pip3?) (ci|install)|uv sync|go mod|cargo fetch|g?cc|[cg]\+\+|clang|ar) /;

export const isWrapper = (word: string): boolean => WRAPPER.test(word);
export const isHarmless = (words: readonly string[]): boolean =>
  HARMLESS.test(`${words.join(" ")} `);

/** Launchers beside the wrappers. `shell` is a function of make. */
const LAUNCHER = /^(node|npm|bun|dlx|pipx|pdm|pipenv|tool|xvfb-run|shell)$/;
const LAUNCHER_OPTION =
  /^(-r|--(with|from|group|extra|python|package|reporter|require|import|loader))$/;

/** A command from its real program on, which loses its folder and version: `npx mocha@11 a.js` is `mocha a.js`. */
export function withoutLaunchers(words: readonly string[]): string[] {
  const names = words.map((word) => word.replace(/^[^=]*bin\/|(?<=\w)@[\w.^~]+$|\.js$/g, ""));
  const at = names.findIndex((name, index) =>
    !isWrapper(name) && !LAUNCHER.test(name) && !LAUNCHER_OPTION.test(names[index - 1] ?? "")
  );
  return at < 0 ? [] : [names[at]!, ...words.slice(at + 1)];
}

/** The list of what a general task, such as `ci`, may run. */
export function isKnownTool(words: readonly string[]): boolean {
  const tool = toolIn(words);
  return isHarmless(words) || PREPARES.test(`${words.join(" ")} `) ||
    tool !== undefined && words.slice(0, tool.index).every(isWrapper);
}

const NAMES: Table = [
  ["types", /\b(type-?check(ing)?|types?|typing|tsc|mypy|pyright)\b/],
  ["lint", /\b(\w*lint(er|ing)?|format|fmt|style|prettier|biome|ruff|black|flake8|rubocop)\b/],
  ["lint", /\b(clippy|vet|pre-commit|prek|(shell|static)check)\b/],
  ["tests", /\b((unit|run)?tests?|specs?|e2e|cov(er|erage)?|[tn]ox|cypress)\b/],
  ["lint", /\b(checks?|verify|validate)\b/],
  ["build", /\b(build|compile)\b/],
];

export const kindOfName = (name: string): CheckKind | undefined =>
  firstMatch(NAMES, name.replaceAll("_", "-"));

const GENERAL = /(\b|_)(ci|all|default|verify|validate)(\b|_)/g;

/** Whether a task's name does not say what it does. `test:ci` says it. */
export const isGeneralName = (name: string): boolean =>
  name.search(GENERAL) >= 0 && !kindOfName(name.replace(GENERAL, " "));

/** Commands that handle files, text or packages, whatever their operands are called. */
const HOUSEKEEPING =
  /^(sudo|curl|wget|find|tar|sed|awk|jq|git|gh|command) |[ /](install|add|i|get|setup|sync|upload|download|pull|report|erase|combine|merge|xml|html|export|==?|--version) /;
const RUNS_TASKS = /^(npm|pnpm|yarn|bun|deno task|run-[sp]|npm-run-all|turbo|nx|make|just|task) /;
const CALLS_USUAL_TASK = /\b(?:run|pnpm|yarn|make|just|task) +(lint|typecheck|build)(?!\S)/g;

/** The words of each command of a script that may check something. */
const commandsIn = (script: string): (readonly string[])[] =>
  readCommands(script).map(({ words }) => words)
    .filter((words) => !isHarmless(words) && !HOUSEKEEPING.test(`${words.join(" ")} `));

/** The first tool counts, because later words are its operands. */
function toolIn(words: readonly string[]): { kind: CheckKind; index: number } | undefined {
  const names = words.slice(0, 20).map((word) => word.replace(/^(.*bin\/|\$\{\w+\})/, ""));
  for (const index of names.keys()) {
    const kind = firstMatch(TOOLS, `${names.slice(index).join(" ")} `);
    if (kind) return { kind, index };
  }
}

const kindOfTool = (words: readonly string[]): CheckKind | undefined => toolIn(words)?.kind;

/** The programs with which a script runs tests. */
export const testToolsIn = (script: string): string[] =>
  commandsIn(script).filter((words) => kindOfTool(words) === "tests")
    .map((words) => words[toolIn(words)!.index]!.replace(/.*\//, ""));

export const inOrder = (kinds: readonly (CheckKind | undefined)[]): CheckKind[] =>
  KINDS.filter((kind) => kinds.includes(kind));

export const kindsOfTools = (script: string): CheckKind[] =>
  inOrder(commandsIn(script).map(kindOfTool));

/** Whether a script does nothing but run known tools, directly or through other tasks. */
const runsOnlyTools = (script: string): boolean =>
  kindsOfTools(script).length > 0 &&
  commandsIn(script).every((words) => kindOfTool(words) || RUNS_TASKS.test(`${words.join(" ")} `));

/** What a task does. One called `test:code` may only lint. @param script the text of all that it runs */
export function kindsOfTask(name: string, script: string): CheckKind[] {
  const tools = kindsOfTools(script);
  const calls = [...script.matchAll(CALLS_USUAL_TASK)].map(([, task]) => kindOfName(task!));
  const named = kindOfName(name);
  // A build may format what it generates, which checks nothing.
  if (named === "build") return inOrder([named, ...tools.filter((kind) => kind !== "lint")]);
  const isExplained = runsOnlyTools(script) && !/^tests?$/.test(name) && tools[0] !== "build";
  return isExplained ? tools : inOrder([named, ...tools, ...calls]);
}

/** What a step appears to do, if `init` cannot look into it. */
export const kindsOfStep = (step: string): CheckKind[] =>
  inOrder(
    commandsIn(step).map((words) => {
      const operands = words.filter((word) => !/^-|\s/.test(word)).slice(0, 6);
      return kindOfTool(words) ??
        kindOfName(operands.map((word) => word.replace(/.*\//, "")).join(" "));
    }),
  );
