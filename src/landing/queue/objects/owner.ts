/** A directory that is kept outside a clone has a file that names the clone which used it last. */
import fs from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { attempt } from "../../../errors.ts";
import { nodeOs } from "../../../platform/builtins.ts";
import { mountView } from "../../../platform/fs/mount.ts";
import { hash } from "../../../platform/hash.ts";

const Owner = z.object({ repository: z.string(), view: z.string() });
const OWNER = "owner.json";

/** @param repository a real path */
export function recordOwner(directory: string, repository: string): void {
  const owner = JSON.stringify({ repository, view: digestOf(viewOf(repository)) }) + "\n";
  // Write only if the content changed, because a full disk would leave the file empty.
  if (readOwner(directory) !== owner) fs.writeFileSync(join(directory, OWNER), owner);
}

/** Like {@link recordOwner}, where a failure only means that the directory may outlive its clone. */
export function noteOwner(directory: string, repository: string): void {
  attempt(() => recordOwner(directory, fs.realpathSync(repository)));
}

/** Whether the owning repository is gone. False if it is on another machine or in another container. */
export function isOrphan(directory: string): boolean {
  return attempt(() => {
    const { repository, view } = Owner.parse(JSON.parse(readOwner(directory) ?? ""));
    return view === digestOf(viewOf(repository)) &&
      !fs.statSync(repository, { throwIfNoEntry: false });
  }) ?? false;
}

/** Equal for processes that see the same files at a path: a container may have the host's name, but not its mounts. */
const viewOf = (path: string): string => `${nodeOs().hostname()} ${mountView(path) ?? ""}`;

/** An image would otherwise keep the name of the machine that built it. */
const digestOf = (view: string): string => hash("sha256", view);

const readOwner = (directory: string): string | undefined =>
  attempt(() => fs.readFileSync(join(directory, OWNER), "utf8"));
