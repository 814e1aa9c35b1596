/** The files and folders of a project from which agent programs take permissions, hooks or servers. */
import { Buffer } from "node:buffer";
import { posix } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { isFileMode, isSymlinkMode, isTreeMode } from "../../git/objects/tree.ts";
import type { ObjectReader, Oid } from "../../git/types.ts";
import type { Version } from "../../merge/entry.ts";
import { type TreePaths, treePaths } from "../../merge/tree-paths.ts";
import { meaningOf } from "./meaning.ts";

const inFolder = (folder: string, names: readonly string[]): string[] =>
  names.map((name) => `${folder}/${name}`);

export const AGENT_SETTINGS: Readonly<Record<"claude" | "codex" | "gemini", readonly string[]>> = {
  claude: [
    ...inFolder(".claude", ["settings.json", "settings.local.json"]),
    ".mcp.json",
    // A skill, a command or a subagent can declare tools and hooks too.
    ...inFolder(".claude", ["hooks", "skills", "commands", "agents"]),
  ],
  codex: [".codex", ".codex/rules", ".codex/hooks.json"],
  gemini: inFolder(".gemini", ["settings.json", ".env", "policies", "hooks", "agents"]),
};

/** The names of the files of rules in those folders. */
export const RULES_FILE: RegExp = /\.(toml|rules)$/;

/** Linux follows as many. */
const MAX_LINKS = 40;

const contains = (folder: string, path: string): boolean => `${path}/`.startsWith(`${folder}/`);

/** The links through which a path leads, and then its end. That is missing if it is outside the tree, or in a loop. */
function follow(objects: ObjectReader, trees: TreePaths, tree: Oid, path: string): string[] {
  const links: string[] = [];
  const rest = path.split("/");
  let reached = ".";
  while (rest.length > 0) {
    const next = posix.join(reached, rest.shift()!);
    if (next === "..") return links;
    const { mode, oid } = trees.at(tree, next);
    if (!isSymlinkMode(mode)) {
      reached = next;
      continue;
    }
    links.push(next);
    const target = Buffer.from(objects.read(oid).data).toString("latin1");
    if (target.startsWith("/") || links.length > MAX_LINKS) return links;
    rest.unshift(...target.split("/"));
  }
  return [...links, reached];
}

/** The paths that any of the programs reads in a tree, with those to which links lead. */
function settingsIn(objects: ObjectReader, trees: TreePaths, tree: Oid): string[] {
  return Object.values(AGENT_SETTINGS).flat().flatMap((path) => {
    const way = follow(objects, trees, tree, path);
    const { mode, oid } = trees.at(tree, way.at(-1) ?? path);
    const names = isTreeMode(mode) ? [...trees.entries(oid).keys()] : [];
    const rules = inFolder(path, names.filter((name) => RULES_FILE.test(name)));
    return [path, ...way, ...rules.flatMap((rule) => follow(objects, trees, tree, rule))];
  });
}

/** The paths, as byte strings, that mean something else to an agent program in the tree `after` than in `before`. */
export function changedAgentSettings(objects: ObjectReader, before: Oid, after: Oid): string[] {
  const trees = treePaths(objects);
  const settings = settingsIn(objects, trees, after);
  const isSetting = (path: string): boolean =>
    settings.some((one) => contains(one, path) || contains(path, one));
  function meaningAt(path: string, { mode, oid }: Version): unknown {
    if (mode === 0) return meaningOf(path, null);
    return isFileMode(mode) ? meaningOf(path, objects.read(oid).data) : { mode, oid };
  }
  const enters = (prefix: string): boolean => prefix === "" || isSetting(prefix.slice(0, -1));
  return [...trees.walk(before, after, enters)]
    .filter(({ path, left, right }) =>
      isSetting(path) && !isDeepStrictEqual(meaningAt(path, left), meaningAt(path, right))
    )
    .map(({ path }) => path).sort();
}
