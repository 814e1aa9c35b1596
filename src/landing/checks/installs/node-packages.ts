/** Finds the packages of a commit that a JavaScript install covers. Examples and fixtures have manifests too. */
import { posix } from "node:path";
import { parse as parseJsonc } from "jsonc-parser";
import { parse as parseYaml } from "yaml";
import { parentOf } from "../../../git/worktree/work-tree.ts";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import type { Install } from "../../settings/install.ts";
import { pathMatcher } from "../../settings/path-patterns.ts";
import { quietly } from "../../../platform/quietly.ts";
import { named, type Place, read } from "./family.ts";

type Fields = Readonly<Record<string, unknown>>;

export interface NodePackage {
  readonly folder: string;
  /** The fields of its `package.json`, which nothing has validated. */
  readonly manifest: Fields;
  /** Patterns for the members of its workspace, from the top of the project. */
  readonly members: readonly string[];
}

export const fieldsOf = (value: unknown): Fields =>
  typeof value === "object" && value !== null ? value as Fields : {};

export const isWithin = (folder: string, path: string): boolean =>
  folder === "" || `${path}/`.startsWith(`${folder}/`);

/** The manager itself reports a file that cannot be parsed. */
function fieldsIn(place: Place, folder: string, name: string): Fields {
  const text = read(place, posix.join(folder, name)).replace(/^\ufeff/, "");
  const parse = name.endsWith(".yaml")
    ? () => parseYaml(text, { logLevel: "error" })
    : () => parseJsonc(text);
  let fields: Fields = {};
  if (text !== "") quietly(() => fields = fieldsOf(parse()));
  return fields;
}

/** A member too many costs only an install, so exceptions are ignored, and rare syntax stands for every folder. */
function packageIn(place: Place, folder: string, isRecursive: boolean): NodePackage {
  const manifest: Fields = Object.assign(
    {},
    ...["package.yaml", "package.json"].map((name) => fieldsIn(place, folder, name)),
  );
  const members = [
    manifest.workspaces,
    fieldsIn(place, folder, "pnpm-workspace.yaml").packages,
    ...["deno.json", "deno.jsonc"].map((name) => fieldsIn(place, folder, name).workspace),
    isRecursive ? "**" : null,
  ].flatMap((list) => fieldsOf(list).packages ?? fieldsOf(list).members ?? list)
    .filter((glob): glob is string => typeof glob === "string" && !glob.startsWith("!"))
    .map((glob) => posix.join("/", folder, glob).replace(/\/$/, ""))
    .filter((pattern) => pattern !== "")
    .map((pattern) => /^[\w/*@.,{}-]+$/.test(pattern) ? pattern.replace(/\/\*\*$/, "") : "")
    .map((pattern) => pattern || "**");
  return { folder, manifest, members };
}

/** The package of each install, the workspaces around it, and their members. */
export function packagesOf(place: Place, installs: readonly Install[]): NodePackage[] {
  const manifests = named(place, /^(package\.(json5?|yaml)|pnpm-workspace\.yaml|deno\.jsonc?)$/);
  const folders = [...new Set(manifests.map(parentOf))];
  const found = new Map<string, NodePackage>();
  for (const { folder, words } of installs) {
    const start = byteString(folder);
    const isRecursive = words.includes("-r") || words.includes("--recursive");
    for (const above of new Set([start, ...folders.filter((one) => isWithin(one, start))])) {
      const one = packageIn(place, above, isRecursive);
      if (above === start || one.members.length > 0) found.set(above, one);
    }
  }
  // A member may have members, and this loop reaches the entries that it adds.
  for (const { members } of found.values()) {
    const isMember = pathMatcher(members);
    for (const folder of members.length > 0 ? folders : []) {
      if (found.has(folder) || !isMember(folder, true)) continue;
      found.set(folder, packageIn(place, folder, false));
    }
  }
  return [...found.values()];
}
