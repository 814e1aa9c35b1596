/** Reads the files in which a Python project lists its dependencies. */
import { posix } from "node:path";
import { parse as parseToml } from "smol-toml";
import * as z from "zod/mini";
import type { Project } from "../project.ts";

const table = z.catch(z.record(z.string(), z.unknown()), {});
const pyprojectSchema = z.object({
  project: z.catch(z.optional(z.looseObject({ "optional-dependencies": table })), undefined),
  "build-system": z.optional(z.unknown()),
  "dependency-groups": table,
  tool: z.catch(z.record(z.string(), table), {}),
});

export function readPyproject({ read }: Project): z.output<typeof pyprojectSchema> {
  try {
    return pyprojectSchema.parse(parseToml(read("pyproject.toml")));
  } catch {
    // The install reports what is wrong with the file.
    return pyprojectSchema.parse({});
  }
}

export const REQUIREMENTS = [
  ...["", "-dev", "_dev", "-test", "_test"].map((use) => `requirements${use}.txt`),
  ...["dev", "test"].flatMap((use) => [`${use}-requirements.txt`, `requirements/${use}.txt`]),
];
export const MANIFESTS = ["pyproject.toml", "setup.py", "setup.cfg", "manage.py", ...REQUIREMENTS];
/** These list what the project's own tests need, so they do not make their folder a package. */
export const TEST_REQUIREMENTS = ["tests/requirements.txt", "test/requirements.txt"];

/** A `setup.py` that does not use a build tool is an ordinary module. */
export function hasManifest({ has, read }: Project, path: string): boolean {
  if (posix.basename(path) !== "setup.py") return has(path);
  return has(path) && /^\s*$|setuptools|distutils|\bimport\b.*\bsetup\b/.test(read(path));
}

/** Whether Poetry finds a package to install. Otherwise it fails without `--no-root`. */
export function hasPoetryPackage(files: Project): boolean {
  const { project, tool: { poetry } } = readPyproject(files);
  const name = String(project?.name ?? poetry?.name).toLowerCase().replace(/[-_.]+/g, "_");
  return poetry?.packages !== undefined ||
    [name, `src/${name}`].some((path) => files.has(path) || files.has(`${path}.py`));
}

export const mentions = (text: string, name: string): boolean =>
  new RegExp(`(?<![\\w.-])${name}(?![\\w-])`, "i").test(text);

const hatchSchema = z.object({
  envs: z.object({ "hatch-test": z.object({ features: z.array(z.string()) }) }),
});

/** The extras and the group under which a project usually lists what its tests need. */
export function usualLists(files: Project): { extras: string[]; groups: string[] } {
  const { project, tool, "dependency-groups": groups } = readPyproject(files);
  const keyOf = (lists: object = {}) =>
    ["test", "tests", "testing", "dev"].filter((name) => name in lists).slice(0, 1);
  const features = hatchSchema.safeParse(tool.hatch).data?.envs["hatch-test"].features ?? [];
  return {
    extras: [...keyOf(project?.["optional-dependencies"]), ...features],
    groups: keyOf(groups),
  };
}

/** A list of requirements, or the relative path of a package. */
const REFERENCE = /[\w./-]+\.(txt|in|pip)\b|(?<![\w./])\.\.?\/[\w./-]+|(?<=^-e +)[\w./-]+/gm;

const DOCUMENT =
  /(^|\/)(readme|licen[cs]e|copying|notice|authors|change|history|news|version)[^/]*$/i;

/** The files that an install reads: those in `paths`, the lists that they name, and the manifests of the packages that they name. */
export function filesReadFrom(files: Project, paths: readonly string[]): string[] {
  const at = (path: string): string[] =>
    [path, ...["pyproject.toml", "setup.py", "setup.cfg"].map((name) => posix.join(path, name))]
      .map((one) => posix.normalize(one)).filter((one) => files.read(one) !== "");
  const found = new Set(paths.flatMap(at));
  for (const path of found) {
    for (const name of files.read(path).replace(/#.*/g, "").match(REFERENCE) ?? []) {
      // pip finds an included list beside its file, but a package from the current folder.
      const named = [...at(posix.join(posix.dirname(path), name)), ...at(name)];
      named.filter((one) => /\.(txt|in|pip|toml|cfg)$|(^|\/)setup\.py$/.test(one))
        .filter((one) => !DOCUMENT.test(one)).forEach((one) => found.add(one));
    }
  }
  return [...found];
}
