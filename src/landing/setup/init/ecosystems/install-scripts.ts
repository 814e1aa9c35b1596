/**
 * What every run repeats of a JavaScript install. The project's own install scripts may read any source, and a task may
 * add one, so the commands name none: the package manager runs those that the commit has.
 */
import { posix } from "node:path";
import { commandLine } from "./ecosystem.ts";
import type { Workspace } from "./javascript-workspace.ts";

/** An extended regular expression for the name of an install script. */
const SCRIPT_NAME = "(pre|post)?(install|prepare)|prepublish";
const SCRIPT_KEY = `"(${SCRIPT_NAME})" *:`;
/** Install scripts that read no file but the inputs of `setup`. */
const BUILDS_NOTHING =
  /^(npx )?(husky( install)?|simple-git-hooks|lefthook install|patch-package|only-allow \w+)?( \|\| true)?$/;
/** How pnpm's lock file lists a folder of which it installs a copy. */
const PNPM_COPY = "type: directory";

const packagesOf = ({ members }: Workspace): string[] => ["", ...members];

export const hasInstallScripts = (workspace: Workspace): boolean =>
  packagesOf(workspace).flatMap((folder) =>
    Object.entries(workspace.manifests.get(folder)!.scripts)
  )
    .some(([name, script]) =>
      RegExp(`^(${SCRIPT_NAME})$`).test(name) && !BUILDS_NOTHING.test(script)
    );

/** Whether the manager itself compiles or copies some of the project's sources. */
export function installsSources(workspace: Workspace): boolean {
  const { files, manifests } = workspace;
  return files.read("pnpm-lock.yaml").includes(PNPM_COPY) ||
    packagesOf(workspace).some((folder) => {
      const { dependencies, devDependencies } = manifests.get(folder)!;
      return files.has(posix.join(folder, "binding.gyp")) ||
        Object.values({ ...dependencies, ...devDependencies }).some((from) =>
          from.startsWith("file:")
        );
    });
}

/** Runs `install` only if the commit has an install script or a copied package that `init` has not seen. */
export function ifScriptsAppear(workspace: Workspace, install: string): string {
  const { files, manager, memberGlobs } = workspace;
  const paths = ["package.json", ...memberGlobs.map((glob) => `${glob}/package.json`)];
  if (manager === "pnpm") paths.push("pnpm-lock.yaml");
  const copies = { npm: "", pnpm: `|${PNPM_COPY}`, yarn: '|"file:', bun: '|"file:' }[manager];
  const harmless = new Set(
    packagesOf(workspace).flatMap((folder) =>
      files.read(posix.join(folder, "package.json"))
        .match(RegExp(`(?<=${SCRIPT_KEY} *)"[^"]*"`, "g")) ?? []
    ),
  );
  const search = harmless.size === 0
    ? `grep -sqE '${SCRIPT_KEY}${copies}' ${paths.join(" ")}`
    : `grep -soE '${SCRIPT_KEY} *"[^"]*"${copies}' ${paths.join(" ")} | grep -qvF ${
      commandLine([...harmless].flatMap((script) => ["-e", script]))
    }`;
  return `if ${search}; then ${install}; fi`;
}

export const isForLaterScripts = (command: string): boolean =>
  command.includes(`'${SCRIPT_KEY}`) && /; fi\)?$/.test(command);

/** npm writes this after the scripts of the dependencies, and before those of the top package. */
const NPM_RECORD = "node_modules/.package-lock.json";

/**
 * Lets npm run the scripts again without installing the packages again. What is newer than npm's record is the work of
 * an earlier run. In a folder such as `node_modules/.cache` it is deleted, and in a package it takes a whole install.
 */
export function npmScriptsAgain(options: string): string {
  const changedPackages = `find node_modules/* -newer ${NPM_RECORD} 2>&1 | grep -q .`;
  const deleteState = `find node_modules -newer ${NPM_RECORD} '(' -type f -o -empty ')' -delete`;
  return `if ${changedPackages}; then npm ci${options}; else ${deleteState} && npm install --no-save${options}; fi`;
}

/** Their install scripts write nothing that the checks need outside `node_modules`. */
const SELF_CONTAINED =
  /(^|\/)node_modules\/(@(biomejs|parcel|prisma|swc|tailwindcss)\/[^/]+|bcrypt|(better-)?sqlite3|core-js(-pure)?|esbuild|fsevents|lefthook|nx|prisma|protobufjs|sharp|simple-git-hooks|unrs-resolver|workerd)$/;

/** Whether the script of a dependency may write into the checkout, where cleaning would remove its files. */
export const dependenciesMayWrite = (npmLock: string): boolean =>
  [...npmLock.matchAll(/"(node_modules\/[^"]+)": *\{[^{}]*"hasInstallScript": *true/g)]
    .some(([, path]) => !SELF_CONTAINED.test(path!));
