/** npm, pnpm, Yarn, Bun and Deno. They run afresh or not at all. npm-scripts.ts has the one exception. */
import { posix } from "node:path";
import { shownPath } from "../../../git/paths/path-quote.ts";
import { pathText } from "../../../merge/state.ts";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import { shellWord } from "../../../platform/process/shell-word.ts";
import { cachesOf, type Install, locksOf } from "../../settings/install.ts";
import { pathMatcher } from "../../settings/path-patterns.ts";
import { type Family, namesIn, type Place, read } from "./family.ts";
import { storedIds } from "./inputs.ts";
import { DEPENDENCY_FIELD, NODE_MANAGERS, nodeInputs, programsOf } from "./node-inputs.ts";
import { fieldsOf, isWithin, type NodePackage, packagesOf } from "./node-packages.ts";
import { storeVariables, withPrivateStore } from "./shared-stores.ts";

const INSTALL_SCRIPT =
  /^(pnpm:devPreinstall|(pre|post)?(install|prepare|dependencies)|prepublish)$/;
/** Install scripts that read nothing but manifests. */
export const BUILDS_NOTHING: RegExp =
  /^(npx )?(husky( install)?|simple-git-hooks|patch-package|only-allow \w+)?( \|\| true)?$/;
/** A version, in JSON, that names a file or folder. */
const LOCAL_VERSION = /:"([^"]*@)?(file:|portal:|exec:|\.\.?[/"])/;
/** How pnpm's lock file lists a folder or archive of which it installs a copy. */
const PNPM_COPY = /type: directory|tarball: file:/;

/** An image may set these for its application, and the manager would then omit the test tools. */
const ENVIRONMENT = "unset NODE_ENV YARN_PRODUCTION NPM_CONFIG_PRODUCTION npm_config_production " +
  "NPM_CONFIG_OMIT npm_config_omit; export npm_config_audit=false npm_config_fund=false";

/** The shell text that sets the manager's variables. @param isKept whether this machine has fetched the packages */
export const environmentOf = (isKept: boolean): string =>
  ENVIRONMENT + (isKept ? " npm_config_prefer_offline=true" : "");

const shown = (path: string): string => shownPath(pathText(path));
const hasFlag = ({ words }: Install, flag: RegExp): boolean => words.some((one) => flag.test(one));

/** Why installing this package reads its sources. */
function whyBuilt(
  place: Place,
  one: NodePackage,
  runsScripts: boolean,
  skipped: readonly string[],
): string | null {
  const { folder, manifest } = one;
  const path = (name: string): string => posix.join(folder, name);
  const script = Object.entries(fieldsOf(manifest.scripts)).find(([name, run]) =>
    INSTALL_SCRIPT.test(name) && !skipped.includes(name) && !BUILDS_NOTHING.test(String(run))
  );
  if (script && runsScripts) return `${shown(path("package.json"))} has the script ${script[0]}`;
  if (runsScripts && place.files.glance(path("binding.gyp")) !== null) {
    return `${shown(path("binding.gyp"))} compiles sources`;
  }
  const versions = Object.entries(manifest).filter(([name]) => DEPENDENCY_FIELD.test(name));
  if (LOCAL_VERSION.test(JSON.stringify(versions))) {
    return `${shown(path("package.json"))} installs a file or folder`;
  }
  return PNPM_COPY.test(read(place, path("pnpm-lock.yaml")))
    ? `${shown(path("pnpm-lock.yaml"))} installs a file or folder`
    : null;
}

/** The commit does not have the manifests in a submodule, so no receipt covers them. */
function submoduleOf(place: Place, packages: readonly NodePackage[]): string | undefined {
  const isMember = pathMatcher(packages.flatMap(({ members }) => members));
  return [...read(place, ".gitmodules").matchAll(/^\s*path *= *"?(.*?)"?\s*$/gm)]
    .map(([, path]) => byteString(path!))
    .find((path) => isMember(`${path}/`) || packages.some(({ folder }) => isWithin(path, folder)));
}

/** Prisma generates its client when it is installed, but some installs skip that or take it from a cache. */
export function prismaCommands(install: Install, place: Place): string[] {
  const runners: Partial<Record<Install["manager"], string>> = {
    pnpm: "pnpm exec",
    yarn: "yarn run",
    ...!locksOf(install).some((lock) => place.tracked.includes(lock)) && { npm: "npx" },
  };
  const runner = runners[install.manager];
  // Such an install may lack the program.
  if (runner === undefined || hasFlag(install, /^(--prod|--omit=dev|--filter|-[PF]$)/)) return [];
  return packagesOf(place, [install]).filter(({ folder, manifest }) => {
    const schema = ["prisma/schema.prisma", "schema.prisma"]
      .map((path) => read(place, posix.join(folder, path))).join("\n");
    return "prisma" in
        { ...fieldsOf(manifest.dependencies), ...fieldsOf(manifest.devDependencies) } &&
      schema.includes('"prisma-client-js"') && !/\boutput *=/.test(schema);
  }).map(({ folder }) => {
    const way = posix.relative(`/${install.folder}`, `/${pathText(folder)}`);
    const generate = `${runner} prisma generate`;
    return way === "" ? generate : `(cd ${shellWord(`./${way}`)} && ${generate})`;
  });
}

/** The install scripts that set up git's hooks. They change the repository, so a copy of the packages lacks their work. */
export function hookCommands(install: Install, place: Place): string[] {
  if (hasFlag(install, /^--ignore-scripts(=true)?$/)) return [];
  return packagesOf(place, [install]).flatMap(({ folder, manifest }) =>
    Object.entries(fieldsOf(manifest.scripts))
      .filter(([name, run]) =>
        INSTALL_SCRIPT.test(name) && BUILDS_NOTHING.test(String(run)) &&
        /husky|simple-git-hooks/.test(String(run))
      )
      .map(([name]) =>
        `cd ${shellWord(`./${pathText(folder)}`)} || exit; ` +
        `test "$(${install.manager} config get ignore-scripts)" = true || ${install.manager} run ${name}`
      )
  );
}

/** Yarn 2 and later may keep their archives in the project. */
const yarnCaches = (installs: readonly Install[]): string[] =>
  installs.filter(({ manager }) => manager === "yarn")
    .map(({ folder }) => posix.join(byteString(folder), ".yarn/cache"));

export const node: Family = {
  managers: NODE_MANAGERS,
  folders(place, installs) {
    const isKept = pathMatcher(cachesOf(installs));
    const apart = [...installs.flatMap(locksOf).map(byteString), ...yarnCaches(installs)];
    return (place.untracked?.() ?? [])
      .filter((path) => path !== "" && isKept(path, place.files.isDirectory(path)))
      .flatMap((path) =>
        apart.includes(`${path}/cache`)
          ? namesIn(place, path).map((name) => `${path}/${name}`)
          : path
      ).filter((path) => !apart.includes(path));
  },
  downloads: (_, installs) => yarnCaches(installs),
  inputs: nodeInputs,
  conditions: (place, installs) =>
    JSON.stringify([
      // A manager links a member's program only if it exists, and pnpm reads its first line.
      programsOf(place, installs)
        .map((path) => [path, place.files.glance(path)?.mode, /^#!.*/.exec(read(place, path))]),
      // Nothing records which files of a submodule a script reads.
      storedIds(place),
    ]),
  whyAgain(place, installs, skipped = []) {
    for (const install of installs) {
      if (install.manager === "deno" && hasFlag(install, /^(-e|--entrypoint)$/)) {
        return "Deno reads the imports of the sources";
      }
      const packages = packagesOf(place, [install]);
      const runsScripts = !hasFlag(install, /^--ignore-scripts(=true)?$/);
      const why = packages.map((one) => whyBuilt(place, one, runsScripts, skipped)).find(Boolean);
      if (why) return why;
      const submodule = submoduleOf(place, packages);
      if (submodule !== undefined) return `the submodule ${shown(submodule)} has a package`;
    }
    return null;
  },
  script(install, place, isKept) {
    const commands = [withPrivateStore(install), ...prismaCommands(install, place)];
    return `${environmentOf(isKept)}; ${storeVariables([install])}${commands.join(" && ")}`;
  },
};

/** These find the programs by themselves, and must not be replaced by a package's. */
const MANAGER_CALL = /^[\s(]*(cd|npm|npx|pnpm|yarn|bunx?|deno)\b/;

/** What a check's shell runs first, so that it finds the programs of the installs around its folder, or else of the only one. */
export function programsFor(command: string, installs: readonly Install[]): string {
  const folders = new Set(
    installs.filter(({ manager }) => node.managers.includes(manager)).map(({ folder }) => folder),
  );
  if (command.split(/[;&|\n]+/).every((part) => MANAGER_CALL.test(part))) return "";
  const start = posix.join(/^\(?cd ([\w./@-]+) &&/.exec(command)?.[1] ?? "", ".").replace(
    /^\.$/,
    "",
  );
  const around = [...folders].filter((folder) => isWithin(folder, start)).sort().reverse();
  const chosen = around.length > 0 ? [start, ...around] : folders.size === 1 ? [...folders] : [];
  const paths = [...new Set(chosen)].map((folder) =>
    `"$PWD"/${shellWord(posix.join(folder, "node_modules/.bin"))}:`
  );
  return paths.length === 0 ? "" : `export PATH=${paths.join("")}"$PATH"; `;
}
