/** A local server that stands for GitHub and for the registries of crates and npm packages. */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { stringify } from "smol-toml";
import { POLYFILLS, UPSTREAMS } from "../../../cli/notices/libraries.ts";
import { fetchNotices } from "../../../scripts/fetch-notices.ts";
import { tempDir } from "../../helpers/git.ts";

export type Answer = [status: number, type: string, body: string | Uint8Array];

export const CARGO_LOCK = `/github/oven-sh/bun/${Bun.revision}/Cargo.lock`;
export const BUN_LOCK = `/github/oven-sh/bun/${Bun.revision}/src/node-fallbacks/bun.lock`;
export const FILES = new Map<string, string | Uint8Array>();

async function publish(
  path: string,
  folder: string,
  files: Record<string, string>,
): Promise<Uint8Array> {
  const entries = Object.entries(files).map(([name, text]) => [`${folder}/${name}`, text]);
  const bytes = await new Bun.Archive(Object.fromEntries(entries), { compress: "gzip" }).bytes();
  FILES.set(path, bytes);
  return bytes;
}

/** Returns the crate's entry in a lock file. */
export async function publishCrate(
  name: string,
  version: string,
  fields: object,
  files: Record<string, string> = {},
): Promise<object> {
  const path = `/crates/${name}/${name}-${version.replace("+", "%2B")}.crate`;
  const manifest = stringify({ package: { name, version, ...fields } });
  const bytes = await publish(path, `${name}-${version}`, { "Cargo.toml": manifest, ...files });
  const source = "registry+https://github.com/rust-lang/crates.io-index";
  return { name, version, source, checksum: createHash("sha256").update(bytes).digest("hex") };
}

/** Returns the archive's checksum. */
async function publishToNpm(name: string, version: string): Promise<string> {
  const path = `/npm/${name}/-/${name.replace("@scope/", "")}-${version}.tgz`;
  const bytes = await publish(path, "package", {
    "package.json": JSON.stringify({ name, version, license: "MIT" }),
    "LICENSE": `Terms of ${name} ${version}`,
    "lib/index.js": "Code of a package",
  });
  return `sha512-${createHash("sha512").update(bytes).digest("base64")}`;
}

for (const { repository, ref, files } of UPSTREAMS) {
  for (const path of files.map((file) => `/github/${repository}/${ref}/${file}`)) {
    FILES.set(path, `/* Copyright of ${path} */\nint code;`);
  }
}

const crates = [
  { name: "bun_core", version: "0.0.0" },
  { name: "lol_html", version: "2.7.2" },
  { name: "rust-argon2", version: "3.0.0" },
  await publishCrate("dual", "1.0.0", { license: "MIT OR Apache-2.0" }, {
    "LICENSE-MIT": "Crate terms: MIT",
    "LICENSE-APACHE": "Crate terms: Apache",
    "src/tables/LICENSE-UNICODE": "Crate terms: Unicode",
    "src/license.rs": "Code of a package",
  }),
  await publishCrate("dual", "2.0.0+b1", { "license-file": "TERMS" }, {
    TERMS: "Crate terms: own",
  }),
  await publishCrate("bare", "1.0.0", { license: "MPL-2.0", authors: ["Ada"] }),
];
FILES.set(CARGO_LOCK, stringify({ version: 4, package: crates }));

const entries = ['"tool-linux": ["tool-linux@1.0.0", "", { "os": "linux" }, "sha512-AA=="],'];
for (const name of [...POLYFILLS.filter((name) => name !== "acorn"), "@scope/indirect"]) {
  entries.push(`"${name}": ["${name}@1.0.0", "", {}, "${await publishToNpm(name, "1.0.0")}"],`);
}
FILES.set(BUN_LOCK, `{ "lockfileVersion": 1, "packages": {\n${entries.join("\n")}\n} }`);
const dist = { integrity: await publishToNpm("acorn", "8.0.0") };
FILES.set("/npm/acorn/latest", JSON.stringify({ name: "acorn", version: "8.0.0", dist }));

/** Fetches the notices. A path that contains a key of `faults` gets that answer. */
export async function fetchFromServer(
  faults: Record<string, Answer> = {},
): Promise<{ problems: string[]; fetched: string }> {
  const server = createServer(({ url }, response) => {
    const fault = Object.entries(faults).find(([part]) => url.includes(part))?.[1];
    const [status, type, body] = fault ??
      [FILES.has(url) ? 200 : 404, "text/plain", FILES.get(url)];
    response.writeHead(status, { "content-type": type, connection: "close" }).end(body);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const base = `http://127.0.0.1:${server.address().port}`;
  const servers = { github: `${base}/github`, crates: `${base}/crates`, npm: `${base}/npm` };
  const fetched = tempDir();
  const problems = await fetchNotices(servers, fetched).finally(() => server.close());
  return { problems, fetched };
}
