/**
 * Gives each checkout its own build output and virtual environment, where the user has made all projects share one.
 * Cargo judges freshness by file times and relative paths, so a check could otherwise run a colleague's test binary.
 */
import fs from "node:fs";
import { isAbsolute, join } from "node:path";
import * as z from "zod/mini";
import type { Env } from "../../../git/config/config-sources.ts";

const CARGO_VARIABLES = ["CARGO_TARGET_DIR", "CARGO_BUILD_TARGET_DIR", "CARGO_BUILD_BUILD_DIR"];

const cargoConfigSchema = z.object({
  build: z.object({ "target-dir": z.optional(z.string()), "build-dir": z.optional(z.string()) }),
});

const leadsOutside = (path = ""): boolean => isAbsolute(path) || path.split("/").includes("..");

/** Returns changes to `env`. They name the tools' default folders, which are the ones that `init` lists in `cache`. */
export async function ownBuildFolders(checkout: string, env: Env): Promise<Record<string, string>> {
  // A package in a subfolder is built from there, and Cargo starts a relative path at the current directory.
  const target = fs.existsSync(join(checkout, "Cargo.toml")) ? join(checkout, "target") : "target";
  const shared = [
    ...CARGO_VARIABLES.filter((name) => leadsOutside(env[name])),
    ...(await sharedByCargoConfig(env)).filter((name) => !env[name]),
  ];
  return {
    ...Object.fromEntries(shared.map((name) => [name, target])),
    // uv starts a relative path at the top of the workspace.
    ...(leadsOutside(env.UV_PROJECT_ENVIRONMENT) && { UV_PROJECT_ENVIRONMENT: ".venv" }),
  };
}

/** The variables that override the folders which the user's own Cargo configuration sets. */
async function sharedByCargoConfig({ CARGO_HOME, HOME = "/" }: Env): Promise<string[]> {
  try {
    const text = fs.readFileSync(join(CARGO_HOME || join(HOME, ".cargo"), "config.toml"), "utf8");
    const { parse } = await import("smol-toml");
    const { build } = cargoConfigSchema.parse(parse(text));
    return [
      ...build["target-dir"] ? ["CARGO_BUILD_TARGET_DIR"] : [],
      ...build["build-dir"] ? ["CARGO_BUILD_BUILD_DIR"] : [],
    ];
  } catch {
    // The file is missing or has no such settings. Cargo itself reports a malformed one.
    return [];
  }
}
