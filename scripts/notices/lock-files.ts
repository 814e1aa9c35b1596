/** Lists the packages in Bun's lock files. */
import { Buffer } from "node:buffer";
import { parse as parseJsonc, type ParseError } from "jsonc-parser";
import { parse as parseToml } from "smol-toml";
import * as z from "zod";
import { POLYFILLS, UPSTREAMS } from "../../cli/notices/libraries.ts";
import { downloadText, type Servers } from "./download.ts";

export interface LockedPackage {
  readonly name: string;
  /** The address of its archive. */
  readonly url: string;
  /** The archive's checksum, as `ALGORITHM-BASE64`. */
  readonly integrity: string;
}

const CRATES_IO = "registry+https://github.com/rust-lang/crates.io-index";

const identity = z.object({
  name: z.string().regex(/^(@\w[\w.-]*\/)?\w[\w.-]*$/),
  version: z.string().regex(/^\d[\w.+-]*$/),
});
const integrity = z.string().regex(/^sha(1|256|384|512)-[A-Za-z0-9+/]+=*$/);

const cargoLock = z.object({
  package: z.array(identity.extend({
    source: z.string().optional(),
    checksum: z.string().regex(/^[0-9a-f]{64}$/).optional(),
  })).min(1),
});

const nameAtVersion = z.string().transform((text) => {
  const at = text.lastIndexOf("@");
  return { name: text.slice(0, at), version: text.slice(at + 1) };
}).pipe(identity);

/** The second item of an entry is its registry, which is empty for the default one. */
const bunLock = z.object({
  packages: z.record(
    z.string(),
    z.tuple([nameAtVersion, z.literal(""), z.object({ os: z.unknown().optional() }), integrity]),
  ),
});

const npmRelease = identity.extend({ dist: z.object({ integrity }) });

/** A crate without a source is Bun's own, or a vendored copy whose notice must come from its repository. */
function assertCovered({ name, version }: z.output<typeof identity>): void {
  const isOwn = /^bun[_-]/.test(name) || version === "0.0.0";
  if (isOwn || UPSTREAMS.some((upstream) => upstream.name === name.replaceAll("_", "-"))) return;
  throw new Error(`Bun vendors ${name} ${version}, which UPSTREAMS does not list`);
}

/** A lock file does not say which crates are linked, so this includes those that only build or test Bun. */
export function cratesIn(lock: string, servers: Servers): LockedPackage[] {
  const crates = cargoLock.parse(parseToml(lock)).package;
  crates.filter(({ source }) => !source).forEach(assertCovered);
  return crates.filter(({ source }) => source).map(({ name, version, source, checksum }) => {
    if (source !== CRATES_IO) throw new Error(`${name} has the unsupported source ${source}`);
    if (!checksum) throw new Error(`${name} has no checksum`);
    return {
      name,
      url: `${servers.crates}/${name}/${encodeURIComponent(`${name}-${version}`)}.crate`,
      integrity: `sha256-${Buffer.from(checksum, "hex").toString("base64")}`,
    };
  });
}

/** Bun's notice also names packages that the lock file lacks, such as acorn. Their latest versions stand in. */
export async function polyfillsIn(lock: string, servers: Servers): Promise<LockedPackage[]> {
  const errors: ParseError[] = [];
  const document: unknown = parseJsonc(lock, errors, { allowTrailingComma: true });
  if (errors.length > 0) throw new Error("the lock file is not valid JSON");

  const byUrl = new Map<string, LockedPackage>();
  const unlocked = new Set(POLYFILLS);
  const add = (name: string, version: string, integrity: string): void => {
    const url = `${servers.npm}/${name}/-/${name.split("/").at(-1)}-${version}.tgz`;
    byUrl.set(url, { name, url, integrity });
    unlocked.delete(name);
  };
  const entries = Object.values(bunLock.parse(document).packages);
  for (const [{ name, version }, , { os }, integrity] of entries) {
    // A package for one system holds the executable of a build tool.
    if (os === undefined) add(name, version, integrity);
  }
  for (const name of [...unlocked]) {
    const latest = await downloadText(`${servers.npm}/${name}/latest`);
    const { version, dist } = npmRelease.parse(JSON.parse(latest));
    add(name, version, dist.integrity);
  }
  return [...byUrl.values()];
}
