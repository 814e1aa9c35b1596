/** Judges the scripts of a `package.json` and the tasks of a `deno.json` by their names and their text. */
import type { CheckKind } from "../kinds.ts";
import {
  NEEDS_SERVICES,
  type Purpose,
  REWRITES,
  SYSTEM_TESTS,
  type Unusable,
} from "./ecosystem.ts";

export type Scripts = Readonly<Record<string, string>>;

const PURPOSES: readonly (readonly [Purpose, RegExp])[] = [
  ["lint", /\b((es|style)?lint|type-?check|types?|tsc|check|format|fmt|prettier)\b/],
  ["test", /\b(tests?|coverage)\b/],
  ["build", /\b(build|compile|generate|codegen|validate|verify|ci)\b/],
];

export const purposeOf = (name: string): Purpose | undefined =>
  PURPOSES.find(([, pattern]) => pattern.test(name))?.[0];

export function purposeOfKinds(kinds: readonly CheckKind[]): Purpose {
  if (kinds.includes("tests")) return "test";
  return kinds.length === 0 || kinds.includes("build") ? "build" : "lint";
}

const RUNS_SCRIPTS =
  /\b(npm|pnpm|yarn|bun|node --run|deno task|run-[sp]|npm-run-all|concurrently|turbo|nx|lerna)\b[^&;|]*/g;
const RUNS_ELSEWHERE =
  /\b(cd|turbo|nx|lerna|workspaces?|filter|recursive|prefix|cwd|dir)\b| -(r|F|C|w|ws)\b/;

/**
 * The text of a command and of every script that it may run. It errs towards too many.
 * @param others the scripts of the packages in subfolders
 */
export function expandScripts(command: string, own: Scripts, others: readonly Scripts[]): string {
  const texts = [command];
  const seen = new Set<string>();
  const pending = [{ text: command, scripts: own }];
  for (const { text, scripts } of pending) {
    const words = (text.match(RUNS_SCRIPTS) ?? []).join(" ").split(/[\s"',]+|--targets?=/)
      .map((word) => word.replace(/^npm:/, ""));
    const isNamed = (name: string) =>
      words.some((word) =>
        [word, `pre${word}`, `post${word}`].includes(name) ||
        (word.endsWith("*") && name.startsWith(word.replace(/\*+$/, "")))
      );
    for (const reached of RUNS_ELSEWHERE.test(text) ? [scripts, ...others] : [scripts]) {
      for (const [name, body] of Object.entries(reached)) {
        const key = `${others.indexOf(reached)} ${name}`;
        if (seen.has(key) || !isNamed(name)) continue;
        seen.add(key);
        texts.push(body);
        pending.push({ text: body, scripts: reached });
      }
    }
  }
  return texts.join("\n");
}

const HAZARDS: readonly (readonly [RegExp, Unusable])[] = [
  [
    /--watch(All)?(?![\w-]|[= ]false)|\b(nodemon|vitest (watch|dev)|(tsc|mocha|ava)\b[^&;|\n]* -w)\b/,
    { reason: "it watches files and never ends" },
  ],
  [/\b(playwright|cypress|karma|wdio|ng (test|e2e))\b|--browser\b/, {
    reason: "it needs a browser",
  }],
  [
    /\b(docker|podman|start-server-and-test|wait-on|migrate|prisma db|emulators:exec)\b/,
    NEEDS_SERVICES,
  ],
  [
    /(^|\s)(deploy|publish|semantic-release|codecov|coveralls|goveralls|git push|twine upload|kubectl)(\s|$)/,
    {
      reason: "it publishes something",
    },
  ],
  [/(^|[\s@])sudo\s/, { reason: "it needs root" }],
  [/(--env-file[= ]|dotenv -e )\S*\.env(\.local)?(\s|$)|\b(doppler|op|infisical) run\b/, {
    reason: "it needs secrets",
  }],
];

const REWRITING =
  /--(fix|write|apply)(?![\w-])|\b(prettier|gofu?mp?t|goimports)\b[^&;|\n]* -w\b|\b((cargo|deno|dprint|go) fmt\b|ruff format\b|(?<!install .*|profile )(black|isort) )(?![^&;|\n]*--(check|diff))/;

/** Why a script cannot be a check, or null. @param text the result of {@link expandScripts} */
export function scriptHazard(name: string, purpose: Purpose, text: string): Unusable | null {
  const hazard = HAZARDS.find(([pattern]) => pattern.test(text))?.[1];
  if (hazard) return hazard;
  if (/(^|[ :_]|\w-)(deploy|publish)\b/.test(name)) return { reason: "it publishes something" };
  if (/\b(db|database|migrations?)\b/.test(name)) return NEEDS_SERVICES;
  if (purpose === "test" && SYSTEM_TESTS.test(name)) return NEEDS_SERVICES;
  // A build may format what it generates, and tests that follow a formatter still give a verdict.
  const isLint = purpose === "lint" || purpose === "build" && purposeOf(name) === "lint";
  return isLint && REWRITING.test(text) ? REWRITES : null;
}
