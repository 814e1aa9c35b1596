/** Reads a `package.json` or a `deno.json`. A field of the wrong type counts as missing. */
import { parse as parseJsonc } from "jsonc-parser";
import * as z from "zod/mini";
import { listPaths, type Project, subfolder } from "../project.ts";

const texts = z.catch(z.record(z.string(), z.catch(z.string(), "")), {});
const list = z.array(z.string());
const task = z.union([
  z.string(),
  z.pipe(z.object({ command: z.string() }), z.transform(({ command }) => command)),
]);

const manifestSchema = z.object({
  name: z.catch(z.string(), ""),
  scripts: texts,
  tasks: z.catch(z.record(z.string(), z.catch(task, "")), {}),
  dependencies: texts,
  devDependencies: texts,
  mocha: z.catch(z.record(z.string(), z.unknown()), {}),
  packageManager: z.catch(z.string(), ""),
  workspaces: z.catch(
    z.union([list, z.pipe(z.object({ packages: list }), z.transform(({ packages }) => packages))]),
    [],
  ),
});

export type Manifest = z.output<typeof manifestSchema>;

export function parseManifest(text: string): Manifest | undefined {
  try {
    return manifestSchema.safeParse(parseJsonc(text)).data;
  } catch {
    // It is nested too deeply to parse.
    return undefined;
  }
}

export const denoManifest = ({ read }: Project): Manifest | undefined =>
  parseManifest(read("deno.json") || read("deno.jsonc"));

const MANIFEST_DEPTH = 4;
/** Each command of a CI may need the same manifests, so they are parsed once. */
const parsedManifests = new WeakMap<Project, Map<string, Map<string, Manifest>>>();

/** The `package.json` of a folder, and optionally those below it, by their folders within it. */
export function manifestsIn(
  project: Project,
  folder: string,
  withSubfolders: boolean,
): Map<string, Manifest> {
  if (!parsedManifests.has(project)) parsedManifests.set(project, new Map());
  const parsed = parsedManifests.get(project)!;
  const key = `${withSubfolders} ${folder}`;
  if (parsed.has(key)) return parsed.get(key)!;
  const files = subfolder(project, folder);
  const manifests = new Map<string, Manifest>();
  for (const path of listPaths(files, withSubfolders ? MANIFEST_DEPTH : 1)) {
    const manifest = /(^|\/)package\.json$/.test(path) && parseManifest(files.read(path));
    if (manifest) manifests.set(path.replace(/\/?package\.json$/, ""), manifest);
  }
  parsed.set(key, manifests);
  return manifests;
}
