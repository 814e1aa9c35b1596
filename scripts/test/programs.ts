/** Installs the programs that tests run against. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { delimiter, join, resolve } from "node:path";
import process from "node:process";

function isInstalled(program: string): boolean {
  if (program.startsWith("/")) return existsSync(program);
  const places = [...(process.env.PATH ?? "").split(delimiter), "/usr/sbin", "/sbin"];
  return places.some((place) => existsSync(join(place, program)));
}

function missingPackages(extra: boolean): string[] {
  const missing = readFileSync("scripts/debian-packages.txt", "utf8").split("\n")
    .map((line) => line.replace(/#.*/, "").trim().split(/\s+/))
    .filter(([program, , suite]) =>
      program && (extra || suite !== "extra") && !isInstalled(program)
    );
  return [...new Set(missing.map(([, name]) => name!))];
}

/**
 * Installs what is missing from scripts/debian-packages.txt.
 *
 * @throws with the command to run, if this user or machine cannot install it.
 */
export async function installDebianPackages(extra: boolean): Promise<void> {
  let packages = missingPackages(extra);
  if (packages.length > 0 && process.getuid?.() === 0 && isInstalled("apt-get")) {
    const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
    const apt = (...args: string[]) =>
      once(spawn("apt-get", args, { stdio: "inherit", env }), "exit");
    await apt("update", "-q");
    await apt("install", "-q", "-y", "--no-install-recommends", ...packages);
    packages = missingPackages(extra);
  }
  if (packages.length > 0) {
    throw new Error(`Programs are missing. Run:\n  sudo apt-get install -y ${packages.join(" ")}`);
  }
}

/**
 * Installs the newest git from conda-forge and returns its path. `npm ci` removes the copy.
 *
 * @throws if micromamba is missing or fails.
 */
export function installNewGit(): string {
  const prefix = resolve("node_modules/.cache/new-git");
  const git = join(prefix, "bin", "git");
  if (existsSync(git)) return git;
  const args = ["create", "-q", "-y", "-p", prefix, "--override-channels", "-c", "conda-forge"];
  spawnSync("micromamba", [...args, "git"], { stdio: "inherit" });
  if (existsSync(git)) return git;
  throw new Error(
    "Could not install git from conda-forge. Install micromamba, or set NEW_GIT to the path of " +
      "a git 2.47 or newer that is installed outside /usr.",
  );
}
