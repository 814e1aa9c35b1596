/**
 * Drops what checks have installed or built once a manifest changes. Most tools only add to their folders, so a package
 * or a program that the commit has removed would still be there. What a setup made is governed by its receipt.
 *
 *   <checkout>.manifests    the manifests under which the caches were filled
 */
import fs from "node:fs";
import { basename, join } from "node:path";
import { parse } from "smol-toml";
import * as z from "zod/mini";
import { namesIn } from "../../../git/files.ts";
import { formatOf } from "../../../git/objects/object-format.ts";
import type { ObjectReader, Oid } from "../../../git/types.ts";
import { openWorkTree } from "../../../git/worktree/work-tree.ts";
import { isLockFile } from "../../../merge/gate/exemptions.ts";
import { pathText } from "../../../merge/state.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import { writingTo } from "../../../platform/fs/durable.ts";
import { quietly } from "../../../platform/quietly.ts";
import { differences } from "../checkouts/traits.ts";
import { type FilledCheckout, trackedIn } from "./checkout-state.ts";
import { madeBy, readReceipt, receiptPath } from "./setup-receipt.ts";
import { isWithin } from "./spare.ts";
import { readJson } from "./state-files.ts";
import type { Check } from "./types.ts";

/** These folders depend only on the manifests of their own language. Any other cache depends on all. */
const MANIFESTS: ReadonlyMap<string, RegExp> = new Map([
  [
    "node_modules",
    /(^|\/)(package(-lock)?\.json|npm-shrinkwrap\.json|pnpm-(lock|workspace)\.yaml|(yarn|bun|deno)\.lockb?|deno\.jsonc?)$/,
  ],
  [
    ".venv",
    /(^|\/)(pyproject\.toml|setup\.(py|cfg)|[^/]*(requirements|constraints)([^/]*|\/[^/]+)\.(txt|in)|Pipfile|(uv|poetry|pdm|Pipfile)\.lock)$/,
  ],
  ["target", /(^|\/)(Cargo\.(toml|lock)|pom\.xml|build\.sbt)$/],
]);
const OTHER_MANIFEST =
  /(^|\/)(Gemfile|go\.mod|composer\.json|mix\.exs|tox\.ini|pubspec\.yaml|Package\.swift|build\.gradle(\.kts)?|[^/]+\.(gemspec|csproj|cabal))$/;
const PATTERNS = [...MANIFESTS.values(), OTHER_MANIFEST];

const isManifest = (path: string): boolean =>
  isLockFile(path) || PATTERNS.some((pattern) => pattern.test(basename(path))) ||
  path.includes("requirements/") && PATTERNS.some((pattern) => pattern.test(path));

const recordSchema = z.object({
  tree: z.nullable(z.string()),
  manifests: z.record(z.string(), z.string()),
  /** The changes for which a removal has begun. */
  changed: z.array(z.string()),
});
type ManifestRecord = z.output<typeof recordSchema>;

export interface OutdatedCaches {
  /** Ask for a folder before its contents. */
  has(path: string): boolean;
  /** Call it once the checkout is complete. @throws `io-error` */
  noteRemoved(): void;
}

/** Call it before `checkout.tree` is checked out. @throws `object-missing`, `io-error` */
export function outdatedCaches(
  checkout: FilledCheckout,
  objects: ObjectReader,
  setup: Check["setup"],
): OutdatedCaches {
  const { tree, gitDir } = checkout;
  const file = `${checkout.path}.manifests`;
  const last = readJson(file, recordSchema) ?? recordFromIndex(checkout);
  const manifests = manifestsOf(objects, tree, last);
  const changed = [...new Set([...last.changed, ...differences(last.manifests, manifests)])];
  const save = (record: ManifestRecord) => fs.writeFileSync(file, JSON.stringify(record));
  if (changed.length > 0) writingTo(file, () => save({ ...last, changed }));

  if (!setup) touchPythonProjects(checkout.path, Object.keys(last.manifests));

  const receipt = setup && changed.length > 0 ? readReceipt(gitDir) : null;
  // `cargo fetch` builds nothing.
  const installed = (receipt ? madeBy(receipt) : []).filter((path) =>
    !setup?.installs || basename(path) !== "target"
  );
  const dropped: string[] = [];
  const ofCargo: string[] = [];
  return {
    has(path) {
      if (changed.length === 0 || isWithin([...installed, ...ofCargo], path)) return false;
      if (isWithin(dropped, path)) return true;
      const own = path.split("/").map((name) => MANIFESTS.get(name)).find(Boolean);
      if (own && !changed.some((manifest) => own.test(manifest))) return false;
      const isCargo = fs.existsSync(join(checkout.path, path, ".rustc_info.json")) &&
        fs.lstatSync(join(checkout.path, path)).isDirectory();
      (isCargo ? ofCargo : dropped).push(path);
      return !isCargo;
    },
    noteRemoved() {
      for (const path of ofCargo.map((one) => join(checkout.path, one))) {
        writingTo(path, () => removeProducts(path, ownCrates(checkout.path, manifests)));
      }
      quietly(() => save({ tree, manifests, changed: [] }));
      // The setup need not run again for the loss of what it did not make.
      const now = receipt && dropped.length > 0 ? readReceipt(gitDir) : null;
      if (now === null) return;
      const stays = (path: string) => installed.includes(path) || !isWithin(dropped, path);
      const [outputs, untouched] = [now.outputs.filter(stays), now.untouched?.filter(stays)];
      const text = JSON.stringify({ ...now, outputs, untouched });
      quietly(() => fs.writeFileSync(receiptPath(gitDir), text));
    },
  };
}

/**
 * The cache of uv supplies its build of a local package while the manifest has the same path and time, whatever happens to
 * the sources. In a fresh clone, the time is new. The checkout that follows records it in the index.
 */
function touchPythonProjects(checkout: string, manifests: readonly string[]): void {
  const now = new Date();
  for (const path of manifests.filter((one) => /(^|\/)(pyproject\.toml|setup\.py)$/.test(one))) {
    quietly(() => fs.lutimesSync(join(checkout, pathText(path)), now, now));
  }
}

/** Cargo uses what is in these folders only if its fingerprint holds. */
const FINGERPRINTED = [".fingerprint", "deps", "build", "incremental"];

const crateSchema = z.object({ package: z.object({ name: z.string() }) });

/** The names of the project's packages, without the vendored ones. */
function ownCrates(checkout: string, manifests: ManifestRecord["manifests"]): string[] {
  const files = openWorkTree(checkout);
  const names: string[] = [];
  for (const path of Object.keys(manifests).filter((one) => basename(one) === "Cargo.toml")) {
    quietly(() => {
      if (files.glance(join(path, "../.cargo-checksum.json")) !== null) return;
      const text = new TextDecoder().decode(files.readFile(path));
      names.push(crateSchema.parse(parse(text)).package.name);
    });
  }
  return names;
}

/**
 * Empties Cargo's folder of all else, such as a program that the manifest no longer has. The `crates` lose their
 * fingerprints, because their build scripts may have written some of that.
 */
function removeProducts(folder: string, crates: readonly string[]): void {
  const fingerprints = join(folder, ".fingerprint");
  const isProfile = fs.existsSync(fingerprints);
  for (const name of namesIn(fingerprints)) {
    if (!crates.includes(name.replace(/-[0-9a-f]+$/, ""))) continue;
    fs.rmSync(join(fingerprints, name), { recursive: true });
  }
  const kept = isProfile ? FINGERPRINTED : ["CACHEDIR.TAG", ".rustc_info.json"];
  for (const entry of fs.readdirSync(folder, { withFileTypes: true })) {
    if (kept.includes(entry.name)) continue;
    const path = join(folder, entry.name);
    if (entry.isDirectory()) removeProducts(path, crates);
    if (!entry.isDirectory() || fs.readdirSync(path).length === 0) {
      fs.rmSync(path, { recursive: true });
    }
  }
}

/** Without a record, the index tells what the checkout held last. */
function recordFromIndex(checkout: FilledCheckout): ManifestRecord {
  const manifests: Record<string, string> = {};
  quietly(() => {
    for (const { path, oid } of trackedIn(checkout)) if (isManifest(path)) manifests[path] = oid;
  });
  return { tree: null, manifests, changed: [] };
}

/** Reads only the folders that differ from the last tree, if this repository has that. */
function manifestsOf(objects: ObjectReader, tree: Oid, last: ManifestRecord) {
  let manifests: Record<string, string> = {};
  function apply(from: Oid, known: ManifestRecord["manifests"]): void {
    manifests = { ...known };
    for (const { path, right } of treePaths(objects).walk(from, tree)) {
      if (!isManifest(path)) continue;
      if (right.mode === 0) delete manifests[path];
      else manifests[path] = right.oid;
    }
  }
  const isDone = last.tree !== null && quietly(() => apply(last.tree!, last.manifests));
  if (!isDone) apply(formatOf(tree).emptyTree, {});
  return manifests;
}
