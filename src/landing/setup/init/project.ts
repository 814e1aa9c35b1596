/** Read-only access to the project that `init` sets up. */
import { posix } from "node:path";

/** The files that a clean checkout would have. */
export interface Project {
  has(path: string): boolean;
  /** The empty string for a file that is missing or is not text. */
  read(path: string): string;
  list(directory: string): readonly string[];
}

/** Joins paths of which either may be "", the top folder. */
export const joinPath = (folder: string, path: string): string =>
  folder && path ? `${folder}/${path}` : folder || path;

/** The path of `path` as seen from `folder`, or null if it is not inside. */
export function pathWithin(folder: string, path: string): string | null {
  if (folder === "") return path;
  return `${path}/`.startsWith(`${folder}/`) ? path.slice(folder.length + 1) : null;
}

/** The same files, with paths that start in `folder`. */
export const subfolder = (project: Project, folder: string): Project =>
  folder === "" ? project : ({
    has: (path) => project.has(posix.join(folder, path)),
    read: (path) => project.read(posix.join(folder, path)),
    list: (directory) => project.list(joinPath(folder, directory)),
  });

/** Folders whose contents are not the project's own code, or are not meant to build by themselves. */
const FOREIGN =
  /^(\..*|__pycache__|node_modules|venv|vendor(ed)?|third[-_]?party|extern(al)?|deps|_?examples?|samples?|demos?|templates?|fixtures?|test[-_]?data)$/i;

/** The paths of the files and folders up to `depth` levels down, the shallowest first. */
export function listPaths(
  project: Project,
  depth: number,
  enters: (path: string) => boolean = () => true,
): string[] {
  const found: string[][] = [];
  let folders = [""];
  while (found.length < depth) {
    const level = folders.flatMap((folder) =>
      project.list(folder).filter((name) => !FOREIGN.test(name) && !/[\x00-\x1f]/.test(name))
        .map((name) => joinPath(folder, name))
    );
    found.push([...new Set(level)].sort());
    folders = found.at(-1)!.filter(enters);
  }
  return found.flat();
}
