/**
 * Fetches what Maven's checks need. `dependency:go-offline` misses what plugins resolve while they run, such as the
 * provider of the test framework. So this runs the checks' own goals, with a filter that matches no test.
 */
import { commandLine, type EarlyInstall, flagsWithValues, portable } from "./ecosystem.ts";

/** These choose the project and its repositories. */
const OPTIONS = [
  "-s",
  "--settings",
  "-f",
  "--file",
  "-P",
  "--activate-profiles",
  "-pl",
  "--projects",
];
const PHASES = ["verify", "package", "test"];
const NO_TESTS = ["-Dtest=*#fetchOnly", "-Dsurefire.failIfNoSpecifiedTests=false", "-DskipITs"];

export function mavenFetch(commands: readonly (readonly string[])[]): EarlyInstall | undefined {
  const words = portable(commands.at(-1) ?? []);
  if (words.length === 0) return undefined;
  const switches = words.filter((word) => /^-(P.|D(?!failIfNoTests|test=)|am$|o$)/.test(word));
  const mvn = commandLine([words[0]!, "-B", ...flagsWithValues(words, OPTIONS), ...switches]);
  const all = commands.flat();
  const goals = [
    ...new Set(all.filter((word) => /^\w+:check$/.test(word))),
    ...PHASES.filter((phase) => all.includes(phase)).slice(0, 1),
  ];
  // Without tests, a goal may rightly fail, for example for its coverage. A module may need another one's jar to compile.
  const rest = `${mvn} ${commandLine(["-q", "--fail-never", ...goals, ...NO_TESTS])}`;
  const compile = `${mvn} --fail-never test-compile`;
  return {
    run: `(${[compile, ...goals.length > 0 ? [rest] : []].join(" && ")} || true)`,
    inputs: ["**/pom.xml", "/.mvn"],
  };
}
