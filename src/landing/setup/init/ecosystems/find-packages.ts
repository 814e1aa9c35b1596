/** The table of ecosystems, and the search for their packages in a project's folders. */
import type { CiJob } from "../ci/types.ts";
import { listPaths, pathWithin, type Project, subfolder } from "../project.ts";
import { reach } from "../reach.ts";
import { readCommands } from "../shell.ts";
import { cargo, cmake, dotnet, go, gradle, maven } from "./compiled.ts";
import { type Ecosystem, NO_TESTS, type Package } from "./ecosystem.ts";
import { javascript } from "./javascript.ts";
import { deno, make, ruby } from "./others.ts";
import { python } from "./python.ts";

interface Row {
  readonly name: string;
  readonly detect: Ecosystem;
  /** The programs that run its tests. */
  readonly runners?: RegExp;
  /** Other ecosystems use this tool too, so it counts only where none of them has tests. */
  readonly isFallback?: boolean;
}

const ECOSYSTEMS: readonly Row[] = [
  {
    name: "JavaScript",
    detect: javascript,
    runners: /\b(npm|npx|pnpm|yarn|bunx?|node|jest|vitest|mocha|turbo|nx)\b/i,
  },
  { name: "Deno", detect: deno, runners: /\bdeno\b/i },
  { name: "Rust", detect: cargo, runners: /\bcargo\b/i },
  { name: "Go", detect: go, runners: /\b(go|gotestsum)\b/i },
  { name: "Python", detect: python, runners: /\b(python3?|pytest|tox|nox|hatch|uvx?|poetry)\b/i },
  { name: "Ruby", detect: ruby, runners: /\b(bundle|rspec|rake|rails)\b/i },
  { name: "Maven", detect: maven, runners: /\bmvnw?\b/i },
  { name: "Gradle", detect: gradle, runners: /\bgradlew?\b/i },
  { name: ".NET", detect: dotnet, runners: /\bdotnet\b/i },
  { name: "make", detect: make, isFallback: true },
  { name: "CMake", detect: cmake, runners: /\b(ctest|target test)\b/i, isFallback: true },
];

export interface FoundPackage extends Package {
  readonly ecosystem: string;
  /** "" for the top folder. */
  readonly folder: string;
}

export const isRunBy = ({ ecosystem }: FoundPackage, script: string): boolean =>
  ECOSYSTEMS.find(({ name }) => name === ecosystem)?.runners?.test(script) ?? false;

const FOLDER_DEPTH = 2;
/** A manifest in one of these supports another package. */
const AUXILIARY =
  /(^|\/)(docs?|tests?|testing|specs?|e2e|bench(es|marks?)?|fuzz|android|ios|dist|build)(\/|$)/i;

/** The packages of a project. Each comes before those below it. */
export function findPackages(project: Project, jobs: readonly CiJob[] = []): FoundPackage[] {
  const stepsOf = ({ steps }: CiJob) =>
    steps.flatMap((step) => "script" in step && step.optional === null ? [step] : []);
  const commands = jobs.flatMap(stepsOf).flatMap((step) => readCommands(step.script, step.folder));
  const reached = jobs.map((job) =>
    stepsOf(job).flatMap(({ script, folder, env, isConditional }) =>
      reach(project, script, folder).map((one) => ({
        ...one,
        env: { ...env, ...one.env },
        isCertain: one.isCertain && !isConditional,
      }))
    )
  );
  const folders = listPaths(project, FOLDER_DEPTH)
    .filter((path) => !AUXILIARY.test(path) && project.list(path).length > 0);
  const found: FoundPackage[] = [];
  for (const folder of ["", ...folders]) {
    // CMake is often run in a build folder, which may be anywhere.
    const ciCommands = commands.filter((one) => one.folder === folder || one.words[0] === "cmake")
      .map(({ words }) => words.join(" "));
    const ciJobs = jobs.map((job, index) => ({
      ...job,
      // pip fills the job's one environment from any folder.
      hasUnreadInstall: job.hasUnreadInstall ||
        reached[index]!.some((one) => one.folder !== folder && /\bpip3? install\b/.test(one.text)),
      commands: reached[index]!.flatMap((one) => {
        const below = pathWithin(folder, one.folder);
        return below === null ? [] : [{ ...one, folder: below }];
      }),
    }));
    for (const { name, detect, isFallback } of ECOSYSTEMS) {
      const isCovered = found.some((outer) => {
        const below = pathWithin(outer.folder, folder);
        if (below === null) return false;
        if (isFallback && outer.test !== NO_TESTS) return true;
        return outer.ecosystem === name && (outer.includes?.(below) ?? true);
      });
      if (isCovered) continue;
      const detected = detect(subfolder(project, folder), { ciCommands, jobs: ciJobs });
      if (detected) found.push({ ...detected, ecosystem: name, folder });
    }
  }
  return found;
}
