/** Installs the real tools of each ecosystem from Debian, conda-forge and npm. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";

const CACHE = resolve("node_modules/.cache/ecosystems");
const quiet = { stdio: ["ignore", "ignore", "inherit"] };

/** Two test files may ask for one package at once, and a prefix exists long before it is complete. */
export function fromCondaForge(name: string): string {
  const prefix = join(CACHE, name);
  const script = `test -e "$1/complete" && exit
    micromamba create -q -y -p "$1" --override-channels -c conda-forge "$2" && touch "$1/complete"`;
  mkdirSync(CACHE, { recursive: true });
  execFileSync("flock", [`${prefix}.lock`, "sh", "-c", script, "sh", prefix, name], quiet);
  return prefix;
}

export const condaPrograms = (name: string): string => join(fromCondaForge(name), "bin");

/** Returns the folder of the package's programs. */
export function fromNpm(spec: string): string {
  const prefix = join(CACHE, spec.replace(/\W/g, "-"));
  const programs = join(prefix, "node_modules/.bin");
  if (!existsSync(programs)) execFileSync("npm", ["install", "--prefix", prefix, spec], quiet);
  return programs;
}

/** Installing needs root. apt refuses a second caller, so the test files take turns. */
export function fromDebian(...names: string[]): void {
  const missing = names.filter((name) =>
    ["", ":amd64", ":arm64"].every((arch) => !existsSync(`/var/lib/dpkg/info/${name}${arch}.list`))
  );
  if (missing.length === 0) return;
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
  const script = 'apt-get update && apt-get install -y --no-install-recommends "$@"';
  mkdirSync(CACHE, { recursive: true });
  execFileSync("flock", [join(CACHE, "apt.lock"), "sh", "-c", script, "sh", ...missing], {
    ...quiet,
    env,
  });
}
