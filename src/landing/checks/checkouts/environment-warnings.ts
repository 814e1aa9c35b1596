/** Finds settings of the environment that make checks load the lander's clone instead of the commit under test. */
import fs from "node:fs";
import { basename, delimiter, dirname, isAbsolute, join } from "node:path";
import type { Env } from "../../../git/config/config-sources.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import { realPath } from "./checkouts.ts";

const SEARCH_PATHS = [
  "PYTHONPATH",
  "NODE_PATH",
  "RUBYLIB",
  "PERL5LIB",
  "CLASSPATH",
  "LD_LIBRARY_PATH",
];
/** The files in `site-packages` that point to a project's sources. */
const EDITABLE = /\.(pth|egg-link)$|^_+editable_.*\.py$/;
const MAX_EDITABLE_BYTES = 256 * 1024;
const EFFECT = "so checks may test the clone's files instead of the ticket's";

/** One warning for each search path and each Python environment that points into the clone. It never throws. */
export function environmentWarnings(
  clone: Pick<Repository, "workTree" | "commonDir"> | null,
  env: Env = process.env,
): string[] {
  if (!clone?.workTree) return [];
  const tops = [
    clone.workTree,
    ...basename(clone.commonDir) === ".git" ? [dirname(clone.commonDir)] : [],
  ];
  // Installed packages are not the project's sources, even if they are kept in the clone.
  const isSource = (path: string) =>
    isAbsolute(path) && !/\/(site-packages|node_modules)(\/|$)/.test(path) &&
    tops.some((top) => `${realPath(path)}/`.startsWith(`${realPath(top)}/`));
  return [
    ...SEARCH_PATHS.filter((name) => env[name]?.split(delimiter).some(isSource)).map((name) =>
      `${name} points into this clone, ${EFFECT}. Unset it, or use a relative path.`
    ),
    ...pythonPrefixes(env).filter((prefix) => editableTargets(prefix).some(isSource)).map((
      prefix,
    ) =>
      `the Python environment ${prefix} has an editable install of this clone, ${EFFECT}. ` +
      'Give the checks their own virtual environment with "setup" in agentq.json.'
    ),
  ];
}

function pythonPrefixes(env: Env): string[] {
  const bin = env.PATH?.split(delimiter).find((path) => fs.existsSync(join(path, "python3")));
  const prefixes = [
    env.VIRTUAL_ENV,
    env.CONDA_PREFIX,
    bin && dirname(bin),
    // Debian's pip installs here for the system's Python.
    bin === "/usr/bin" ? "/usr/local" : undefined,
    env.HOME && join(env.HOME, ".local"),
  ];
  return [...new Set(prefixes.flatMap((path) => path && isAbsolute(path) ? [realPath(path)] : []))];
}

function editableTargets(prefix: string): string[] {
  return pathsIn(join(prefix, "lib"), /^(python|pypy)/)
    .flatMap((path) => pathsIn(path, /^(site|dist)-packages$/))
    .flatMap((path) => pathsIn(path, EDITABLE))
    .flatMap((path) => readSmallFile(path).split(/[\r\n'"]/));
}

function pathsIn(directory: string, wanted: RegExp): string[] {
  try {
    return fs.readdirSync(directory).filter((name) => wanted.test(name)).map((name) =>
      join(directory, name)
    );
  } catch {
    return [];
  }
}

function readSmallFile(path: string): string {
  try {
    const stat = fs.statSync(path);
    return stat.isFile() && stat.size <= MAX_EDITABLE_BYTES ? fs.readFileSync(path, "utf8") : "";
  } catch {
    return "";
  }
}
