/** The evidence that a command runs certain tests. The word "test" somewhere in an unknown command is none. */
import { posix } from "node:path";
import { isHarmless, kindsOfStep, testToolsIn, withoutLaunchers } from "./kinds.ts";
import { pathWithin, type Project } from "./project.ts";
import { reach, type Reached } from "./reach.ts";
import { resolve } from "./shell.ts";

const RUNNERS: readonly (readonly [file: RegExp, programs: RegExp])[] = [
  [
    /\.[cm]?[jt]sx?$/,
    /^(node|tsx|deno|bun|jest|vitest|_?mocha|ava|tape?|uvu|jasmine|playwright|cypress|ng)$/,
  ],
  [/\.py$/, /^(python[\d.]*|pytest|unittest|[tn]ox|hatch|manage\.py)$/],
  [/\.rb$/, /^(ruby|rspec|rake|rails)$/],
  [/\.rs$/, /^cargo$/],
  [/\.go$/, /^(go|gotestsum)$/],
  [/\.(java|kt|scala|clj)$/, /^(mvnw?|gradlew?|ant|sbt|mill|lein|clojure|clj)$/],
  [/\.[cf]s$/, /^dotnet$/],
  [/\.(c|cc|cpp)$/, /^(ctest|cmake|make|meson|ninja)$/],
  [/\.php$/, /^(php|phpunit|pest|composer)$/],
  [/\.(exs|erl)$/, /^(mix|rebar3)$/],
  [/\.swift$/, /^(swift|xcodebuild)$/],
  [/\.dart$/, /^(dart|flutter)$/],
  [/\.zig$/, /^zig$/],
  [/\.lua$/, /^(lua|luarocks|busted|nvim)$/],
  [/\.hs$/, /^(cabal|stack)$/],
  [/\.ml$/, /^dune$/],
  [/\.jl$/, /^julia$/],
  [/\.R$/, /^R(script)?$/],
  [/\.t$/, /^(perl|prove|make)$/],
  [/\.bats$/, /^bats$/],
  [/./, /^(bazel(isk)?|buck2|pants)$/],
];

const SCRIPT = /\.([cm]?[jt]s|py|rb|php)$/;
/** A script with any other name has a special job, as `check_test_names.py` has. */
const SUITE_SCRIPT =
  /(^|\/)((run|all|unit)[-_]?)*(tests?|specs?)(\.\w+$|\/)|(^|\/)test_|[._](test|spec)\.\w+$/;

export function looksLikeTests({ text, words }: Reached): boolean {
  if (testToolsIn(text).length > 0 || /\bmake check\b/.test(text)) return true;
  const special = words.filter((word) => SCRIPT.test(word) && !SUITE_SCRIPT.test(word));
  const rest = special.reduce((line, word) => line.replace(word, "script"), text);
  return kindsOfStep(rest.replaceAll("/", " ")).includes("tests");
}

/** Says of a test file whether the command uses a runner of its language, or names a path beside or above it. */
export function filesRunBy(
  project: Project,
  { words, folder }: Reached,
): (path: string) => boolean {
  const [program = ""] = words;
  const interpreter = /^#!.*/.exec(project.read(resolve(folder, program)))?.[0].split(" ") ?? [];
  const names = [...words, ...interpreter].map((word) => posix.basename(word));
  const languages = RUNNERS.filter(([, programs]) => names.some((name) => programs.test(name)));
  // A bare word is more often a subcommand, as in `cargo test`.
  const places = words.filter((word) => word.includes("/")).map((word) => resolve(folder, word))
    .map((path) => project.list(path).length > 0 ? path : posix.dirname(path))
    .filter((path) => path !== "");
  return (path) =>
    languages.length > 0
      ? pathWithin(folder, path) !== null && languages.some(([file]) => file.test(path))
      : places.some((place) => pathWithin(place, path) !== null);
}

/** Whether the commands have a program in common with a test task that runs no known test tool. */
export function runsProgramOf(
  project: Project,
  task: string,
  folder: string,
  commands: readonly Reached[],
): boolean {
  const programs = reach(project, task, folder).filter(({ isFollowed, words, text }) =>
    !isFollowed && !isHarmless(words) && kindsOfStep(text).every((kind) => kind === "tests")
  ).map(programOf);
  return programs.length === 0 || commands.some((one) => programs.includes(programOf(one)));
}

const programOf = ({ words }: Reached): string | undefined => withoutLaunchers(words)[0];
