/** Installs the programs that tests run against. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { delimiter, join, resolve } from "node:path";
import process from "node:process";
import type { PlannedTest } from "./plan.ts";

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
 * Installs a package from conda-forge, such as `nodejs=22`, and returns the path of its program. `npm ci` removes it.
 *
 * @throws if micromamba is missing or fails.
 */
export function installFromCondaForge(spec: string, program = spec): string {
  const prefix = resolve("node_modules/.cache", spec.replace("=", "-"));
  const path = join(prefix, "bin", program);
  if (existsSync(path)) return path;
  const args = ["create", "-q", "-y", "-p", prefix, "--override-channels", "-c", "conda-forge"];
  spawnSync("micromamba", [...args, spec], { stdio: "inherit" });
  if (existsSync(path)) return path;
  throw new Error(`Could not install ${spec} from conda-forge. Check that micromamba is on PATH.`);
}

/** Installs the versions of Redis and Node that a test is planned on, and returns the variables that name them. */
export function installVersions({ redis, nodes }: PlannedTest): Record<string, string> {
  const env: Record<string, string> = {};
  if (redis) env.REDIS_SERVER = installFromCondaForge(redis);
  if (nodes) {
    env.AGENTQ_TEST_NODES = nodes.map((version) =>
      installFromCondaForge(`nodejs=${version}`, "node")
    ).join(":");
  }
  return env;
}
