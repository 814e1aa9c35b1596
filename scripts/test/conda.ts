/** Installs the programs that Debian lacks, or has only in an old version, from conda-forge into node_modules/.cache. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, symlinkSync } from "node:fs";
import { delimiter, dirname, join, resolve } from "node:path";
import process from "node:process";
import type { PlannedTest } from "./plan.ts";

/** The variable through which tests find each program. If the caller has set it, nothing is installed. */
const VARIABLES = { git: "NEW_GIT", gitea: "GITEA", actionlint: "ACTIONLINT", uv: "TEST_UV" };
export type CondaProgram = keyof typeof VARIABLES;

/** What tests expect to find beside a program. */
const COMPANIONS: Readonly<Record<string, readonly string[]>> = {
  uv: ["python=3.12", "pytest", "colorama", "hatchling", "editables"],
};

const attempted = new Set<string>();

/** Installs a package, such as `nodejs=22`, and returns the path of its program. */
export function install(spec: string, program = spec): string {
  const prefix = resolve("node_modules/.cache", spec.replace("=", "-"));
  const path = join(prefix, "bin", program);
  if (!existsSync(path) && !attempted.has(spec)) {
    attempted.add(spec);
    const args = ["create", "-q", "-y", "-p", prefix, "--override-channels", "-c", "conda-forge"];
    spawnSync("micromamba", [...args, spec, ...COMPANIONS[spec] ?? []], { stdio: "inherit" });
  }
  if (existsSync(path)) return path;
  throw new Error(`Could not install ${spec} from conda-forge. Check that micromamba is on PATH.`);
}

/** A folder for PATH. conda-forge's own would also replace the system's openssl and perl. */
function newestGitFolder(): string {
  if (process.env.NEW_GIT) return dirname(process.env.NEW_GIT);
  const bin = dirname(install("git"));
  const folder = `${bin}-git`;
  if (mkdirSync(folder, { recursive: true })) {
    for (const name of readdirSync(bin).filter((name) => name.startsWith("git"))) {
      symlinkSync(join(bin, name), join(folder, name));
    }
  }
  return folder;
}

/**
 * Installs what a test is planned with, and returns the variables that lead to it.
 *
 * @throws if micromamba is missing or fails.
 */
export function installFromCondaForge(test: PlannedTest): Record<string, string> {
  const { program, newestGit, redis, nodes } = test;
  const env: Record<string, string> = {};
  if (program) env[VARIABLES[program]] = process.env[VARIABLES[program]] ?? install(program);
  if (newestGit) env.PATH = newestGitFolder() + delimiter + process.env.PATH;
  if (redis) env.REDIS_SERVER = install(redis);
  if (nodes) {
    env.AGENTQ_TEST_NODES = nodes.map((version) => install(`nodejs=${version}`, "node")).join(":");
  }
  return env;
}
