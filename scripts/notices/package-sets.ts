/** The crates and polyfills in Bun. The notices of a set are kept in one file, so a build has all of them or none. */
import { section } from "../../cli/notices/packages.ts";
import { crateNotice, downloadPackage, npmNotice, type PackageFiles } from "./archives.ts";
import { BUN, FETCHED_SETS } from "./components.ts";
import { downloadText, type Servers } from "./download.ts";
import { cratesIn, type LockedPackage, polyfillsIn } from "./lock-files.ts";

export interface PackageSet {
  readonly name: string;
  /** The name of the fetched text. It has Bun's commit. */
  readonly file: string;

  /** A path in Bun's repository. */
  readonly lockFile: string;
  list(lock: string, servers: Servers): LockedPackage[] | Promise<LockedPackage[]>;
  notice(files: PackageFiles): Promise<string>;
}

export const PACKAGE_SETS: readonly PackageSet[] = [
  {
    name: "Bun's polyfills",
    file: FETCHED_SETS.polyfills.file,
    lockFile: "src/node-fallbacks/bun.lock",
    list: polyfillsIn,
    notice: npmNotice,
  },
  {
    name: "Bun's Rust crates",
    file: FETCHED_SETS.crates.file,
    lockFile: "Cargo.lock",
    list: cratesIn,
    notice: crateNotice,
  },
];

/** @throws unless it gets the notice of every package */
export async function downloadSet(set: PackageSet, servers: Servers): Promise<string> {
  const lock = await downloadText(`${servers.github}/${BUN.repository}/${BUN.ref}/${set.lockFile}`);
  const introduction = `The following notices cover ${set.lockFile} in Bun's commit ${BUN.ref}.
Some of these packages only serve to build or test Bun, and are not in the executable.`;
  const sections = [section(set.name, introduction)];
  for (const locked of await set.list(lock, servers)) {
    try {
      sections.push(await set.notice(await downloadPackage(locked)));
    } catch (cause) {
      throw new Error(`${locked.name}: ${(cause as Error).message}`, { cause });
    }
  }
  return sections.join("\n");
}
