/** The table of ecosystems, and the search for their packages in a project's folders. */
import { splitScript } from "../ci/shell.ts";
import type { CiJob } from "../ci/types.ts";
import { listPaths, pathWithin, type Project, subfolder } from "../project.ts";
import { cargo, cmake, dotnet, go, gradle, maven } from "./compiled.ts";
import { type Ecosystem, NO_TESTS, type Package } from "./ecosystem.ts";
import { javascript } from "./javascript.ts";
import { deno, make, ruby } from "./others.ts";
import { python } from "./python.ts";

interface Row {
  readonly name: string;
  readonly detect: Ecosystem;
  /** Other ecosystems use this tool too, so it counts only where none of them has tests. */
  readonly isFallback?: boolean;
}

const ECOSYSTEMS: readonly Row[] = [
  { name: "JavaScript", detect: javascript },
  { name: "Deno", detect: deno },
  { name: "Rust", detect: cargo },
  { name: "Go", detect: go },
  { name: "Python", detect: python },
  { name: "Ruby", detect: ruby },
  { name: "Maven", detect: maven },
  { name: "Gradle", detect: gradle },
  { name: ".NET", detect: dotnet },
  { name: "make", detect: make, isFallback: true },
  { name: "CMake", detect: cmake, isFallback: true },
];

export interface FoundPackage extends Package {
  readonly ecosystem: string;
  /** "" for the top folder. */
  readonly folder: string;
}

const FOLDER_DEPTH = 2;
/** A manifest in one of these supports another package. */
const AUXILIARY =
  /(^|\/)(docs?|tests?|testing|specs?|e2e|bench(es|marks?)?|fuzz|android|ios|dist|build)(\/|$)/i;

/** The packages of a project. Each comes before those below it. */
export function findPackages(project: Project, jobs: readonly CiJob[] = []): FoundPackage[] {
  const commands = jobs.flatMap(({ steps }) => steps).flatMap((step) =>
    "script" in step && step.optional === null ? splitScript(step.script, step.folder) : []
  );
  const folders = listPaths(project, FOLDER_DEPTH)
    .filter((path) => !AUXILIARY.test(path) && project.list(path).length > 0);
  const found: FoundPackage[] = [];
  for (const folder of ["", ...folders]) {
    const ciCommands = commands.filter((one) => one.folder === folder).map(({ words }) =>
      words.join(" ")
    );
    for (const { name, detect, isFallback } of ECOSYSTEMS) {
      const isCovered = found.some((outer) => {
        const below = pathWithin(outer.folder, folder);
        if (below === null) return false;
        if (isFallback && outer.test !== NO_TESTS) return true;
        return outer.ecosystem === name && (outer.includes?.(below) ?? true);
      });
      const detected = isCovered ? null : detect(subfolder(project, folder), ciCommands);
      if (detected) found.push({ ...detected, ecosystem: name, folder });
    }
  }
  return found;
}
