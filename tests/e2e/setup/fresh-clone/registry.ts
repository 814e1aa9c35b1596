/** Serves packages for uv and npm on loopback: pytest, hatchling, and an npm package called `outside`. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import fs from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";
import process from "node:process";

export interface Registry {
  /** The variables with which uv and npm find their programs and ask only this server. */
  readonly env: Record<string, string>;
  close(): void;
}

/**
 * @param root an empty folder
 * @param uv its folder must also have a Python with the packages to serve
 */
export async function startRegistry(root: string, uv: string): Promise<Registry> {
  const server = createServer((request, response) => {
    const path = join(root, new URL(request.url!, "http://localhost").pathname);
    const stat = fs.statSync(path, { throwIfNoEntry: false });
    if (stat === undefined) response.writeHead(404).end();
    else if (stat.isFile()) response.end(fs.readFileSync(path));
    else {
      const links = fs.readdirSync(path).map((name) => `<a href="${name}">${name}</a>`);
      response.writeHead(200, { "content-type": "text/html" }).end(links.join("\n"));
    }
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const packer = join(import.meta.dirname!, "pack-wheels.py");
  // A lock file also lists colorama, which pytest needs on Windows.
  const wheels = ["pytest", "colorama", "hatchling", "editables"];
  execFileSync(join(dirname(uv), "python3"), [packer, join(root, "python"), ...wheels]);
  publishToNpm(join(root, "npm"), `${url}/npm`);
  const programs = join(root, "bin");
  fs.mkdirSync(programs);
  // The folder of uv also has pytest, which a check must not find outside its environment.
  for (const name of ["uv", "python3"]) {
    fs.symlinkSync(join(dirname(uv), name), join(programs, name));
  }
  return {
    env: {
      PATH: `${programs}:${process.env.PATH}`,
      UV_DEFAULT_INDEX: `${url}/python`,
      UV_PYTHON_DOWNLOADS: "never",
      npm_config_registry: `${url}/npm/`,
      npm_config_audit: "false",
      npm_config_update_notifier: "false",
    },
    close: () => void server.close().closeAllConnections(),
  };
}

/** Like an incremental compiler, it trusts its state and does not look for its output. */
const COMPILER = `#!/bin/sh
cmp -s source.js node_modules/.cache/state && exit
mkdir -p dist node_modules/.cache
cp source.js dist/index.js
cp source.js node_modules/.cache/state
`;

function publishToNpm(folder: string, url: string): void {
  const manifest = { name: "outside", version: "1.0.0", bin: { compile: "compile" } };
  fs.mkdirSync(join(folder, "package"), { recursive: true });
  fs.writeFileSync(join(folder, "package/package.json"), JSON.stringify(manifest));
  fs.writeFileSync(join(folder, "package/index.js"), "");
  fs.writeFileSync(join(folder, "package/compile"), COMPILER, { mode: 0o755 });
  execFileSync("tar", ["-czf", "outside.tgz", "package"], { cwd: folder });
  const shasum = createHash("sha1").update(fs.readFileSync(join(folder, "outside.tgz")))
    .digest("hex");
  const versions = { "1.0.0": { ...manifest, dist: { tarball: `${url}/outside.tgz`, shasum } } };
  fs.writeFileSync(
    join(folder, "outside"),
    JSON.stringify({ name: "outside", "dist-tags": { latest: "1.0.0" }, versions }),
  );
}
