/** Sorts commands into tests, lint, types and build, by the tools that they run or else by their names. */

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

/** Commands that handle files, text or packages, whatever their operands are called. */
const HOUSEKEEPING =
  /^(#|(sudo|curl|wget|mkdir|cd|cp|mv|rm|ln|ls|find|chmod|touch|echo|printf|cat|tar|sed|awk|grep|jq|git|gh|test|export|set|which|command|case|for|\[+) )|[ /](install|add|i|get|setup|sync|upload|download|pull|report|erase|combine|merge|xml|html|export|==?|--version) /;
const RUNS_TASKS = /^(npm|pnpm|yarn|bun|deno task|run-[sp]|npm-run-all|turbo|nx|make|just|task) /;
const CALLS_USUAL_TASK = /\b(?:run|pnpm|yarn|make|just|task) +(lint|typecheck|build)(?!\S)/g;

/** The simple commands of a script, without assignments and keywords. Each ends with a space. */
const commandsIn = (script: string): string[] =>
  script.replace(/\\\n/g, " ").replace(/\$\{\{.*?\}\}/g, "$").split(/&&|\|\|?|[;\n]/)
    .map((part) => `${part.replace(/^([\s@(!-]|(if|then|else|do)\s|\w+=\S*)*|[\s)]+$/g, "")} `)
    .filter((command) => command !== " " && !HOUSEKEEPING.test(command));

/** The first tool counts, because later words are its operands. */
function kindOfTool(command: string): CheckKind | undefined {
  const words = command.split(/\s+/, 20).map((word) => word.replace(/^(.*bin\/|\$\{\w+\})/, ""));
  return words.map((_, index) => firstMatch(TOOLS, words.slice(index).join(" "))).find(Boolean);
}

export const inOrder = (kinds: readonly (CheckKind | undefined)[]): CheckKind[] =>
  KINDS.filter((kind) => kinds.includes(kind));

export const kindsOfTools = (script: string): CheckKind[] =>
  inOrder(commandsIn(script).map(kindOfTool));

/** Whether a script does nothing but run known tools, directly or through other tasks. */
export const runsOnlyTools = (script: string): boolean =>
  kindsOfTools(script).length > 0 &&
  commandsIn(script).every((command) => kindOfTool(command) || RUNS_TASKS.test(command));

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
    commandsIn(step.replace(/"[^"]*"|'[^']*'/g, "")).map((command) => {
      const operands = command.split(" ").filter((word) => !word.startsWith("-")).slice(0, 6);
      return kindOfTool(command) ??
        kindOfName(operands.map((word) => word.replace(/.*\//, "")).join(" "));
    }),
  );
