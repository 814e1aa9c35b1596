/**
 * Keeps what `warm` has installed while `setup` installs again, because such a machine may have no registry. Any other
 * installation gets a spare only if it is tiny, since a copy can take much longer than the install.
 *
 *   <checkout>.warmed             names the conditions of the receipt that `warm` left
 *   spare-<checkout>/spare.json   the receipt, and the path of each part
 *   spare-<checkout>/0, 1, …      the parts
 *   spare-<checkout>/seal         the seals, with `install`
 *   spare-<checkout>/.git         makes it a checkout to unused-checkouts.ts, which removes it in the end
 *
 * A spare returns only after a failed `setup`, and its receipt then decides which commits it serves. It is dropped
 * once a run has passed, and is not replaced before that. The caller holds the checkout's lock, but
 * `removeSpares` may take a spare away at any time if the disk is full.
 */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { basename, dirname, join } from "node:path";
import * as z from "zod/mini";
import type { KeepRule } from "../../../git/checkout/clean.ts";
import { openWorkTree, parentOf, withFolders } from "../../../git/worktree/work-tree.ts";
import { errnoOf } from "../../../platform/fs/durable.ts";
import { cacheRule } from "../../settings/cache.ts";
import type { LocalFile } from "../checkouts/local-files.ts";
import { digestOf } from "../checkouts/traits.ts";
import { removeCheckout, SPARE } from "../checkouts/unused-checkouts.ts";
import { sealPath } from "../installs/seal.ts";
import { type Checkout, type FilledCheckout, trackedIn } from "./checkout-state.ts";
import { quietly } from "../../../platform/quietly.ts";
import { forgetSetup, madeBy, readReceipt, receiptPath, receiptSchema } from "./setup-receipt.ts";
import { readJson, readText } from "./state-files.ts";
import type { Check } from "./types.ts";

const spareSchema = z.object({ receipt: receiptSchema, parts: z.array(z.string()) });

const TINY = { entries: 100, bytes: 2 ** 20 };

type Place = FilledCheckout & { readonly localFiles?: readonly LocalFile[] | undefined };

const spareOf = (path: string): string => join(dirname(path), SPARE + basename(path));
const readSpare = (path: string) => readJson(join(spareOf(path), "spare.json"), spareSchema);

/** Paths in a checkout have one character for each byte. */
export const below = (folder: string | Buffer, path: string | number): Buffer =>
  Buffer.concat([Buffer.from(folder), Buffer.from(`/${path}`, "latin1")]);

export const isWithin = (paths: readonly string[], path: string): boolean =>
  paths.some((one) => path === one || path.startsWith(`${one}/`));

export const dropSpare = (path: string): void => void removeCheckout(spareOf(path));

export function markWarmed({ path, gitDir }: Checkout): void {
  const receipt = readReceipt(gitDir);
  if (receipt) quietly(() => fs.writeFileSync(`${path}.warmed`, digestOf(receipt.conditions)));
}

/** What the last setup has made. Empty if that need not be set aside. */
export function installedPaths({ path, gitDir }: Checkout): string[] {
  const receipt = readReceipt(gitDir);
  return receipt === null || readSpare(path) !== null ? [] : madeBy(receipt);
}

/** Takes the installation out of the checkout, for a run without caches. */
export async function moveAside(place: Place, cache: Check["cache"]): Promise<void> {
  const parts = partsOf(place, installedPaths(place));
  await save(place, cache, parts, fs.promises.rename);
  forgetSetup(place.gitDir);
  const files = openWorkTree(place.path);
  for (const part of parts) if (files.glance(part) !== null) files.remove(part);
}

/** Leaves the installation in place, because a setup may be much quicker on top of it. */
export async function copyAside(place: Place, { setup, cache }: Check): Promise<void> {
  // Such an installation serves only one commit.
  if (setup!.inputs.includes("**")) return;
  await save(place, cache, partsOf(place, installedPaths(place)), copyTree);
}

/** Splits each folder that also has tracked or local files, since those belong to no installation. */
function partsOf(place: Place, paths: readonly string[]): string[] {
  if (paths.length === 0) return [];
  const files = openWorkTree(place.path);
  const entries = [...trackedIn(place), ...place.localFiles ?? []];
  const foreign = new Set(entries.map(({ path }) => path));
  const known = withFolders(entries);
  function split(path: string): string[] {
    if (foreign.has(path) || files.glance(path) === null) return [];
    if (!known.has(path)) return [path];
    return files.list(path).flatMap(({ name }) => split(`${path}/${name}`));
  }
  return paths.flatMap(split);
}

function isTiny(checkout: string, parts: readonly string[]): boolean {
  const files = openWorkTree(checkout);
  const paths = [...parts];
  let bytes = 0;
  for (const path of paths) {
    const stat = files.glance(path);
    if (stat?.isDirectory()) files.list(path).forEach(({ name }) => paths.push(`${path}/${name}`));
    else bytes += stat?.size ?? 0;
    if (paths.length > TINY.entries || bytes > TINY.bytes) return false;
  }
  return true;
}

/** An installation that is not whole, or that the disk cannot hold twice, gets no spare. */
async function save(
  { path, gitDir, localFiles = [] }: Place,
  cache: Check["cache"],
  parts: readonly string[],
  transfer: (from: Buffer, to: Buffer) => Promise<void>,
): Promise<void> {
  const receipt = readReceipt(gitDir);
  if (receipt === null || parts.length === 0) return;
  const [files, isCache, outputs] = [openWorkTree(path), cacheRule(cache), madeBy(receipt)];
  const isKept = (output: string): boolean => {
    const isDirectory = files.glance(output)?.isDirectory();
    return isDirectory !== undefined &&
      isCache({ path: output, isDirectory, isIgnored: true }, files);
  };
  const isLocal = (output: string) => localFiles.some((one) => isWithin([output], one.path));
  if (!outputs.every((output) => isKept(output) || isLocal(output))) return;
  const spare = spareOf(path);
  dropSpare(path);
  const isWarmed = readText(`${path}.warmed`) === digestOf(receipt.conditions);
  try {
    if (!isWarmed && !isTiny(path, parts)) return;
    fs.mkdirSync(spare);
    fs.writeFileSync(join(spare, ".git"), "");
    for (const [i, part] of parts.entries()) await transfer(below(path, part), below(spare, i));
    if (fs.existsSync(sealPath(path))) {
      await copyTree(Buffer.from(sealPath(path)), below(spare, "seal"));
    }
    const saved = { receipt: { ...receipt, outputs, untouched: [] }, parts };
    fs.writeFileSync(join(spare, "spare.json"), JSON.stringify(saved));
  } catch (error) {
    if (errnoOf(error) === null) throw error;
    dropSpare(path);
  }
}

export async function copyTree(from: Buffer, to: Buffer): Promise<void> {
  const stat = fs.lstatSync(from);
  if (stat.isSymbolicLink()) return fs.symlinkSync(fs.readlinkSync(from, "buffer"), to);
  if (stat.isDirectory()) {
    fs.mkdirSync(to);
    // Waiting here lets the run's heartbeat go on.
    for (const name of await fs.promises.readdir(from, "latin1")) {
      await copyTree(below(from, name), below(to, name));
    }
  } else if (stat.isFile()) fs.copyFileSync(from, to, fs.constants.COPYFILE_FICLONE);
  else return;
  fs.utimesSync(to, stat.atimeMs / 1000, stat.mtimeMs / 1000);
}

/**
 * Replaces what a failed setup has left with the spare. Returns false if there is none, or this commit has no room for it.
 * @param reset restores the tracked files, and removes the others
 */
export async function putBack(
  { path, gitDir }: Checkout,
  reset: (keeps: KeepRule) => Promise<void>,
): Promise<boolean> {
  const spare = readSpare(path);
  if (spare === null) return false;
  await reset(cacheRule([]));
  const files = openWorkTree(path);
  if (spare.parts.some((part) => files.obstacle(part) !== null)) return false;
  try {
    // A process that dies here must not leave half an installation with a receipt.
    fs.unlinkSync(join(spareOf(path), "spare.json"));
    for (const [i, part] of spare.parts.entries()) {
      files.makeDirectory(parentOf(part));
      fs.renameSync(below(spareOf(path), i), below(path, part));
    }
    quietly(() => fs.renameSync(join(spareOf(path), "seal"), sealPath(path)));
    fs.writeFileSync(receiptPath(gitDir), JSON.stringify(spare.receipt));
    return true;
  } catch (error) {
    if (errnoOf(error) === null) throw error;
    return false;
  } finally {
    dropSpare(path);
  }
}
