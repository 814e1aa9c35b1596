/** Judges the scripts of a `package.json` and the tasks of a `deno.json` by their names and their text. */
import type { CheckKind } from "../kinds.ts";
import { type Purpose, REWRITES, systemTestsIn, type Unusable } from "./ecosystem.ts";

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

const WATCHES =
  /--watch(All)?(?![\w-]|[= ]false)|\b(nodemon|vitest (watch|dev)|(tsc|mocha|ava)\b[^&;|\n]* -w)\b/;
/** Signs that a task with the name of a check needs a browser, a service, root or secrets, or that it publishes. */
const HAZARDS: readonly RegExp[] = [
  /\b(playwright|cypress|karma|wdio|ng (test|e2e))\b|--browser\b/,
  /\b(docker|podman|start-server-and-test|wait-on|migrate|prisma db|emulators:exec)\b/,
  /(?<!\S)(sudo|deploy|publish|semantic-release|codecov|coveralls|goveralls|git push|twine upload|kubectl)(?!\S)/,
  /(--env-file[= ]|dotenv -e )\S*\.env(\.local)?(?!\S)|\b(doppler|op|infisical) run\b/,
];

const REWRITING =
  /--(fix|write|apply)(?![\w-])|\b(prettier|gofu?mp?t|goimports)\b[^&;|\n]* -w\b|\b((cargo|deno|dprint|go) fmt\b|ruff format\b|(?<!install .*|profile )(black|isort) )(?![^&;|\n]*--(check|diff))/;

/** Why a script cannot be a check, or null. @param text the result of `reachedText` */
export function scriptHazard(name: string, purpose: Purpose, text: string): Unusable | null {
  if (WATCHES.test(text)) return { reason: "it watches files and never ends" };
  const seen = HAZARDS.map((pattern) => pattern.exec(text)?.[0]).find(Boolean);
  if (seen) return { reason: `it uses ${seen}` };
  const word = /(?<=^|[ :_]|\w-)(deploy|publish)\b|\b(db|database|migrations?)\b/.exec(name)?.[0];
  if (word) return { reason: `it is named "${word}"` };
  if (purpose === "test" && systemTestsIn(name)) return systemTestsIn(name);
  // A build may format what it generates, and tests that follow a formatter still give a verdict.
  const isLint = purpose === "lint" || purpose === "build" && purposeOf(name) === "lint";
  return isLint && REWRITING.test(text) ? REWRITES : null;
}
