/** Finds the members of a JavaScript workspace whose tests a filter leaves out. It only ever leads to a warning. */
import { posix } from "node:path";
import { flagsWithValues } from "./ecosystems/ecosystem.ts";
import { findPackages } from "./ecosystems/find-packages.ts";
import { manifestsIn } from "./ecosystems/manifest.ts";
import { kindOfName, testToolsIn } from "./kinds.ts";
import { joinPath, listPaths, pathWithin, type Project, subfolder } from "./project.ts";
import { reach } from "./reach.ts";
import type { Weakness } from "./weak-checks.ts";

const SELECTS = [
  "--filter",
  "-F",
  "--workspace",
  "workspace",
  "--include",
  "--scope",
  "--projects",
];
const EXCLUDES = ["--exclude", "--ignore"];
const IN_ALL = /^(turbo|nx|lerna|-r|--recursive|-ws|(--)?workspaces)$/;
/** Such a filter goes by dependencies, changes, tags or a variable, so it may select any member. */
const OPEN_FILTER = /\.\.\.|[[$:]/;

/** The filters of a command that runs in members, with `!` before those that exclude. Null for any other command. */
function filtersOf(words: readonly string[]): string[] | null {
  const valuesOf = (flags: readonly string[]): string[] =>
    flagsWithValues(words, flags).filter((word) => !flags.includes(word))
      .flatMap((word) => word.replace(/^-[\w-]+=/, "").split(","));
  const short = [...words[0] === "npm" ? ["-w"] : [], ...words.includes("nx") ? ["-p"] : []];
  const filters = [
    ...valuesOf([...SELECTS, ...short]),
    ...valuesOf(EXCLUDES).map((one) => `!${one}`),
  ];
  return filters.length > 0 || words.some((word) => IN_ALL.test(word)) ? filters : null;
}

function isSelected(filters: readonly string[], folder: string, name: string): boolean {
  function matches(filter: string): boolean {
    const glob = filter.replace(/^!?\{?(\.\/)?|\/?\}?$/g, "");
    const pattern = RegExp(`^${glob.replace(/[^\w*]/g, "\\$&").replace(/\*+/g, ".*")}$`);
    return [name, posix.basename(name), folder, posix.dirname(folder)].some((one) =>
      pattern.test(one)
    );
  }
  const wanted = filters.filter((one) => !one.startsWith("!"));
  return (wanted.length === 0 || wanted.some((one) => OPEN_FILTER.test(one) || matches(one))) &&
    !filters.some((one) => one.startsWith("!") && matches(one));
}

export function filteredMembers(project: Project, checks: readonly string[]): Weakness[] {
  const folders = findPackages(project).filter(({ ecosystem }) => ecosystem === "JavaScript")
    .flatMap(({ folder: top, includes }) => {
      const members = [...manifestsIn(project, top, true)]
        .filter(([folder]) => includes!(folder));
      // A call leads into the scripts of all members, whatever its filter, so those are hidden.
      const hidden = new Set(members.map(([folder]) => joinPath(top, `${folder}/package.json`)));
      const read = (path: string): string => hidden.has(path) ? "" : project.read(path);
      const tests = checks.flatMap((check) => reach({ ...project, read }, check)).filter((one) =>
        testToolsIn(one.text).length > 0 || one.words.some((word) => kindOfName(word) === "tests")
      );
      const inTop = tests.filter(({ folder, isCall }) => folder === top && !isCall);
      // A test runner in the top folder may find every test.
      const selections = inTop.map(({ words, text }) =>
        testToolsIn(text).length > 0 ? [] : filtersOf(words)
      ).filter((filters) => filters !== null);
      if (selections.length === 0) return [];
      return members.filter(([folder, { name, scripts }]) =>
        scripts.test && !selections.some((filters) => isSelected(filters, folder, name))
      ).map(([folder]) => joinPath(top, folder)).filter((folder) =>
        !tests.some((one) =>
          pathWithin(folder, one.folder) !== null || one.words.includes(folder)
        ) &&
        listPaths(subfolder(project, folder), 5).some((path) =>
          /(\b|_)(tests?|specs?)(\b|_)/.test(path)
        )
      );
    });
  if (folders.length === 0) return [];
  const named = folders.slice(0, 5).map((folder) => `${folder}/`).join(", ");
  return [{
    problem: `no check seems to run the JavaScript tests in ${named}${
      folders.length > 5 ? " and others" : ""
    }`,
    remedy:
      'A filter leaves them out. If every machine can run them, add their command to "verify" in agentq.json.',
  }];
}
