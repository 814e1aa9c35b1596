/**
 * Keeps what the branch's checks add to `node_modules/.cache` during `warm --checks`, because test tools download their
 * programs there, and such a machine may have no network. Every run with the same installation starts with a copy, so no
 * task can change what the next one finds.
 *
 *   downloads-<checkout>.warmed    the conditions of the receipt, and the path of each part
 *   downloads-<checkout>/0, 1, …   the parts
 *   downloads-<checkout>/.git      makes it a warmed checkout to unused-checkouts.ts, which removes it with its pool
 */
import fs from "node:fs";
import { basename, dirname, join } from "node:path";
import * as z from "zod/mini";
import { openWorkTree, parentOf } from "../../../git/worktree/work-tree.ts";
import { ioError } from "../../../platform/fs/durable.ts";
import { digestOf } from "../checkouts/traits.ts";
import { listUntracked } from "./checkout-state.ts";
import type { Job } from "./job.ts";
import { readReceipt } from "./setup-receipt.ts";
import { below, copyTree } from "./spare.ts";
import { readJson } from "./state-files.ts";
import type { Check } from "./types.ts";

const recordSchema = z.object({ conditions: z.string(), parts: z.array(z.string()) });

const folderOf = ({ path }: Job): string => join(dirname(path), `downloads-${basename(path)}`);
const recordOf = (job: Job): string => `${folderOf(job)}.warmed`;

function installationOf({ gitDir }: Job): string | undefined {
  const receipt = readReceipt(gitDir);
  return receipt ? digestOf(receipt.conditions) : undefined;
}

/** The entries of each `node_modules/.cache`. */
function toolCaches(job: Job, { cache }: Check): string[] {
  const files = openWorkTree(job.path);
  return listUntracked(job, cache).filter((path) => basename(path) === "node_modules")
    .flatMap((path) => files.list(`${path}/.cache`).map(({ name }) => `${path}/.cache/${name}`));
}

async function putBack(job: Job): Promise<void> {
  const record = readJson(recordOf(job), recordSchema);
  if (record === null || record.conditions !== installationOf(job)) return;
  const files = openWorkTree(job.path);
  for (const [i, part] of record.parts.entries()) {
    if (files.obstacle(part) !== null || !fs.existsSync(below(folderOf(job), i))) continue;
    files.makeDirectory(parentOf(part));
    await copy(below(folderOf(job), i), below(job.path, part));
  }
}

async function save(job: Job, parts: readonly string[]): Promise<void> {
  const conditions = installationOf(job);
  fs.rmSync(recordOf(job), { force: true });
  fs.rmSync(folderOf(job), { force: true, recursive: true });
  if (conditions === undefined || parts.length === 0) return;
  fs.mkdirSync(folderOf(job));
  fs.writeFileSync(join(folderOf(job), ".git"), "");
  const files = openWorkTree(job.path);
  for (const [i, part] of parts.entries()) {
    await copy(below(job.path, part), below(folderOf(job), i));
    // An image need not hold it twice.
    files.remove(part);
  }
  fs.writeFileSync(recordOf(job), JSON.stringify({ conditions, parts }));
}

const copy: typeof copyTree = (from, to) =>
  copyTree(from, to).catch((error) => {
    throw ioError("copy", String(from), error);
  });

/**
 * Call this between the install and the first check.
 * @returns for a warm-up, what to call once its checks have passed
 * @throws `io-error`
 */
export async function provideDownloads(
  job: Job,
  check: Check,
): Promise<(() => Promise<void>) | undefined> {
  if (!check.setup?.installs) return;
  const installed = job.warms ? toolCaches(job, check) : [];
  await putBack(job);
  if (!job.warms) return;
  return () => save(job, toolCaches(job, check).filter((path) => !installed.includes(path)));
}
