/** The scripts of a JavaScript project that its own install runs. They may read any source, so each run repeats them. */
import { posix } from "node:path";
import { inFolder } from "./ecosystem.ts";
import type { Workspace } from "./javascript-workspace.ts";

/** In the order in which they run. */
const INSTALL_SCRIPTS = ["preinstall", "install", "postinstall", "prepublish", "prepare"];
/** Install scripts that read none of the project's sources. */
const BUILDS_NOTHING =
  /^(npx )?(husky( install)?|simple-git-hooks|lefthook install|patch-package|only-allow \w+)?( \|\| true)?$/;

const hasScript = ({ manifests }: Workspace, folder: string, name: string): boolean =>
  !BUILDS_NOTHING.test(manifests.get(folder)!.scripts[name] ?? "");

/** Whether the install does work on the package's sources that no `run` command repeats. */
function isInseparable(workspace: Workspace, folder: string): boolean {
  const { dependencies, devDependencies } = workspace.manifests.get(folder)!;
  return hasScript(workspace, folder, "install") ||
    workspace.files.has(posix.join(folder, "binding.gyp")) ||
    // A `file:` dependency may be copied into node_modules.
    Object.values({ ...dependencies, ...devDependencies }).some((from) => from.startsWith("file:"));
}

export function installBuilds(workspace: Workspace): boolean {
  return ["", ...workspace.members].some((folder) =>
    isInseparable(workspace, folder) ||
    INSTALL_SCRIPTS.some((name) => hasScript(workspace, folder, name))
  );
}

/** The commands that run the scripts again. Null if only a whole install does that. */
export function installScripts(workspace: Workspace, isModernYarn: boolean): string[] | null {
  const { manager, members } = workspace;
  if (["", ...members].some((folder) => isInseparable(workspace, folder))) return null;
  const runsPrepublish = manager === "npm" || manager === "yarn";
  const names = manager === "yarn" && isModernYarn
    ? ["preinstall", "postinstall"]
    : INSTALL_SCRIPTS.filter((name) => name !== "prepublish" || runsPrepublish);
  // With --if-present, a task can remove a script.
  const run = manager === "yarn" ? "yarn run" : `${manager} run --if-present`;
  const scriptsIn = (folder: string): string[] =>
    names.filter((name) => hasScript(workspace, folder, name))
      .map((name) => inFolder(folder, `${run} ${name}`));
  if (manager === "yarn" || manager === "bun") {
    return [...dependenciesFirst(workspace), ""].flatMap(scriptsIn);
  }
  const inMembers = names
    .filter((name) => members.some((folder) => hasScript(workspace, folder, name)))
    .map((name) => `${run} ${manager === "npm" ? "--workspaces" : "--recursive"} ${name}`);
  return [...inMembers, ...scriptsIn("")];
}

/** The members, each after those that it depends on. */
function dependenciesFirst({ manifests, members }: Workspace): string[] {
  const folders = new Map(members.map((folder) => [manifests.get(folder)!.name, folder]));
  const seen = new Set<string>();
  const ordered: string[] = [];
  function visit(folder: string | undefined): void {
    if (folder === undefined || seen.has(folder)) return;
    seen.add(folder);
    const { dependencies, devDependencies } = manifests.get(folder)!;
    for (const name of Object.keys({ ...dependencies, ...devDependencies })) {
      visit(folders.get(name));
    }
    ordered.push(folder);
  }
  members.forEach(visit);
  return ordered;
}
