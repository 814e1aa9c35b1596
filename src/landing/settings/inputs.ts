/** Identifies the files of a tree that the required checks read, by the owner's `paths`. */
import { isGitlinkMode, isTreeMode, parseTree } from "../../git/objects/tree.ts";
import type { ObjectReader, Oid } from "../../git/types.ts";
import { hash } from "../../platform/hash.ts";
import { type BranchConfig, CONFIG_FILE } from "./branch-config.ts";
import { inputsOfComparison } from "./compared.ts";
import { pathMatcher } from "./path-patterns.ts";
import { inputsOfSetup } from "./runtime-files.ts";

/** These decide what a checkout makes of the other files. */
const ALWAYS_READ = [`/${CONFIG_FILE}`, ".gitattributes", "/.gitmodules", "/.lfsconfig"];
/** How many folders' hashes a lander keeps. */
const MAX_KNOWN = 100_000;

/** Whether the settings say of every check which files it reads. */
const listsInputs = ({ checks, hosted }: BranchConfig): boolean =>
  !hosted && checks.length > 0 && checks.every(({ paths }) => paths);

/** Trees with one hash get the same verdicts. It is null if some check may read any file. */
export type InputHasher = (root: Oid, config: BranchConfig) => string | null;

export function createInputHasher(objects: ObjectReader): InputHasher {
  const known = new Map<string, string>();
  return (root, config) => {
    if (!listsInputs(config)) return null;
    if (known.size > MAX_KNOWN) known.clear();
    const { checks } = config;
    const lists = [
      ...checks.map(({ paths }) => paths!),
      inputsOfSetup(config),
      ...inputsOfComparison(config),
      ALWAYS_READ,
    ];
    const matchers = lists.map(pathMatcher);
    const rules = hash("sha256", JSON.stringify(lists));

    /** Empty if no check reads anything in the folder. */
    function hashOf(tree: Oid, folder: string): string {
      const key = `${rules} ${tree} ${folder}`;
      if (known.has(key)) return known.get(key)!;
      const listing = parseTree(objects.read(tree).data, tree).map(({ mode, path, oid }) => {
        if (isTreeMode(mode)) return hashOf(oid, `${folder}${path}/`);
        const isRead = isGitlinkMode(mode) || matchers.some((matches) => matches(folder + path));
        return isRead ? `${mode} ${oid} ${folder}${path}\0` : "";
      }).join("");
      known.set(key, listing && hash("sha256", listing));
      return known.get(key)!;
    }
    return hashOf(root, "");
  };
}
