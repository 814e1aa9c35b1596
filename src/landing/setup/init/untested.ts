/** Finds the tests of a project that no check runs. It reads commands and file names, and only ever leads to a warning. */
import { posix } from "node:path";
import { groupBy } from "../../../platform/group-by.ts";
import { CONFIG_FILE } from "../../settings/branch-config.ts";
import { cmake } from "./ecosystems/compiled.ts";
import { inFolder, NO_TESTS } from "./ecosystems/ecosystem.ts";
import { findPackages, type FoundPackage, isRunBy } from "./ecosystems/find-packages.ts";
import { planInstalls } from "./installs.ts";
import { testToolsIn } from "./kinds.ts";
import { listPaths, pathWithin, type Project } from "./project.ts";
import { reach, type Reached } from "./reach.ts";
import { filesRunBy, looksLikeTests, runsProgramOf } from "./suite-runners.ts";
import type { Weakness } from "./weak-checks.ts";

const TEST_FILE = /(^|[/_.-])(tests?|specs?)[/_.-]|(^|\/)t\//i;
const OTHER_LANGUAGE = /\.(c|cc|cpp|php|exs|erl|swift|dart|zig|lua|hs|ml|scala|clj|jl|R|t|bats)$/;
const SOURCE = new RegExp(
  String.raw`\.([cm]?[jt]sx?|rs|go|py|rb|java|kt|[cf]s)$|${OTHER_LANGUAGE.source}`,
);

export function untested(project: Project, checks: readonly string[]): Weakness[] {
  const reached = checks.flatMap((check) => reach(project, check));
  const packages = findPackages(project);
  // Beside another package, CMake is no check by default, but may have tests of its own.
  const native = packages.some(({ ecosystem }) => ecosystem === "CMake")
    ? null
    : cmake(project, { ciCommands: [], jobs: [] });
  if (native) packages.push({ ...native, ecosystem: "CMake", folder: "" });
  const tested = packages.filter((found) => coverageOf(project, found, reached) !== "none");
  const missing = packages.filter((found) =>
    found.test !== NO_TESTS && coverageOf(project, found, reached) !== "all"
  );
  return [
    ...outsidePackages(
      project,
      packages.filter((one) => tested.includes(one) || missing.includes(one)),
      reached,
    ),
    ...missing.map((found) => weakness(project, found, tested.includes(found))),
  ];
}

function coverageOf(
  project: Project,
  found: FoundPackage,
  reached: readonly Reached[],
): "all" | "some" | "none" {
  const runs = reached.flatMap((command) => {
    const below = pathWithin(found.folder, command.folder);
    const isInside = below === "" || below !== null && (found.includes?.(below) ?? true);
    const namesFolder = found.folder !== "" && command.text.includes(found.folder);
    if (!isInside && !namesFolder) return [];
    const known = found.recognize?.(command.words, below ?? "");
    const isTest = known
      ? known.purpose === "test"
      : (found.ecosystem === "make" || isRunBy(found, command.text)) && looksLikeTests(command);
    const isPartial = known?.purpose === "test" && known.isPartial && !command.isCall;
    return { ...command, isTest, isPartial };
  });
  // A side suite, such as `test:docs`, does not stand for the tool that the `test` script runs.
  const wanted = testToolsIn(found.testScript ?? "");
  const tools = testToolsIn(runs.map(({ text }) => text).join("\n"));
  if (wanted.length > 0) return wanted.some((tool) => tools.includes(tool)) ? "all" : "none";
  const { test, testScript, folder } = found;
  const hasOwnRunner = typeof test === "string" && testScript !== undefined && tools.length === 0;
  if (hasOwnRunner && !runsProgramOf(project, test, folder, reached)) return "none";
  const tests = runs.filter(({ isTest }) => isTest);
  if (tests.length === 0) return "none";
  return tests.every(({ isPartial }) => isPartial) ? "some" : "all";
}

function weakness(project: Project, found: FoundPackage, isPartial: boolean): Weakness {
  const { ecosystem, folder, test } = found;
  const tests = folder
    ? `the ${ecosystem} tests in ${folder}/`
    : `the project's ${ecosystem} tests`;
  const problem = `no check seems to run ${isPartial ? "all of " : ""}${tests}`;
  if (typeof test !== "string") {
    return {
      problem,
      remedy: `The usual command was left out, because ${test.reason}. ${ADD_COMMAND}`,
    };
  }
  const run = inFolder(folder, test);
  const installs = isPartial ? [] : planInstalls(project, [found], reach(project, run))
    .map((entry) => JSON.stringify(entry)).filter((entry) =>
      !project.read(CONFIG_FILE).includes(entry)
    );
  const needs = installs.length > 0
    ? ` They need ${installs.join(", ")} in "install", or in "setup" if the file has that.`
    : "";
  return {
    problem,
    remedy: `If every machine can run them, add ${
      JSON.stringify({ run })
    } to "verify" in ${CONFIG_FILE}.${needs}`,
  };
}

const ADD_COMMAND = 'Add a command that runs them to "verify" in agentq.json.';

/** Test files that belong to none of the packages, and that no other command seems to run. */
function outsidePackages(
  project: Project,
  packages: readonly FoundPackage[],
  reached: readonly Reached[],
): Weakness[] {
  const files = listPaths(project, 4).filter((path) => TEST_FILE.test(path) && SOURCE.test(path));
  // A few files in another language are usually the data of a package's tests.
  const isMostlyOther = files.filter((path) => OTHER_LANGUAGE.test(path)).length > files.length / 2;
  const isOwned = (path: string) =>
    packages.some(({ folder, ecosystem }) =>
      pathWithin(folder, path) !== null &&
      (/make/i.test(ecosystem) || !isMostlyOther || !OTHER_LANGUAGE.test(path))
    );
  const others = reached.filter((one) =>
    !one.isCall && looksLikeTests(one) && !packages.some((found) => isRunBy(found, one.text))
  ).map((one) => filesRunBy(project, one));
  const left = files.filter((path) => !isOwned(path) && !others.some((runs) => runs(path)));
  const examples = [...groupBy(left, posix.extname).values()].map(([first]) => first).join(", ");
  return examples
    ? [{ problem: `no check seems to run tests such as ${examples}`, remedy: ADD_COMMAND }]
    : [];
}
