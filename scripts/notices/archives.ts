/** Reads the notices in the archives of crates and npm packages. */
import { createHash } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse as parseToml } from "smol-toml";
import * as z from "zod";
import { packageNotice, section } from "../../cli/notices/packages.ts";
import { download } from "./download.ts";
import type { LockedPackage } from "./lock-files.ts";

declare const Bun: { Archive: new (bytes: Uint8Array) => { files(): Promise<Map<string, Blob>> } };

/** The files of a package, by their paths below the archive's top folder. */
export type PackageFiles = ReadonlyMap<string, Blob>;

const NOTICE_PATH = /(^|\/)((un)?licen[cs]e|copying|copyright|notice|authors)(?!.*\.rs$)/i;

const cargoManifest = z.object({
  package: z.object({
    name: z.string(),
    version: z.string(),
    license: z.string().optional(),
    "license-file": z.string().optional(),
    authors: z.array(z.string()).default([]),
  }),
});

/** @throws if the download fails or has another checksum */
export async function downloadPackage({ url, integrity }: LockedPackage): Promise<PackageFiles> {
  const bytes = await download(url);
  const [algorithm, digest] = integrity.split("-");
  if (createHash(algorithm!).update(bytes).digest("base64") !== digest) {
    throw new Error(`${url} does not match its checksum`);
  }
  const files = await new Bun.Archive(bytes).files();
  return new Map([...files].map(([path, file]) => [path.slice(path.indexOf("/") + 1), file]));
}

/** @throws if the crate neither has nor names a licence */
export async function crateNotice(files: PackageFiles): Promise<string> {
  const manifest = parseToml(await files.get("Cargo.toml")?.text() ?? "");
  const { name, version, license, "license-file": licenceFile, authors } =
    cargoManifest.parse(manifest).package;
  const texts: string[] = [];
  for (const path of [...files.keys()].sort()) {
    if (!NOTICE_PATH.test(path) && path !== licenceFile) continue;
    const text = await files.get(path)!.text();
    texts.push(`${path}:\n\n${text.replaceAll("\r", "").trim()}`);
  }
  if (texts.length === 0) {
    if (!license) throw new Error(`${name} ${version} states no licence`);
    const by = authors.length > 0 ? ` It is by ${authors.join(", ")}.` : "";
    texts.push(`The crate has no licence file.${by}`);
  }
  // The MPL requires a notice of where to get the source.
  const source = `The source of this Rust crate is at https://crates.io/crates/${name}/${version}.`;
  return section(`${name} ${version} (${license ?? "see below"})`, [source, ...texts].join("\n\n"));
}

/** The notice that the package would get if it were installed. */
export async function npmNotice(files: PackageFiles): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), "agentq-notice-"));
  try {
    for (const [path, file] of files) {
      if (/^\w[^/\\]*$/.test(path)) writeFileSync(join(directory, path), await file.bytes());
    }
    return packageNotice(directory);
  } finally {
    rmSync(directory, { recursive: true });
  }
}
