/**
 * The `sitecustomize` module that replaces a clone's paths in each interpreter that has loaded them. Putting the
 * checkout first would not be enough: a module that the commit has removed would be found in the clone.
 */
import fs from "node:fs";
import { join } from "node:path";
import { writingTo } from "../../../platform/fs/durable.ts";
import { quietly } from "../../../platform/quietly.ts";

/** A folder or module of a clone, and the same one in the checkout. */
export interface Source {
  readonly old: string;
  readonly new: string;
  /** Its ignored modules and packages, relative to the folder. */
  readonly ignored: readonly string[];
}

export interface PythonRedirection {
  /** The sources behind each path of an editable install. */
  readonly editable: Readonly<Record<string, readonly Source[]>>;
  /** Those in `PYTHONPATH`, which names the checkout's already. */
  readonly searched: readonly Source[];
}

const HOOK = `
import os, sys

def redirect():
    here = os.path.dirname(os.path.abspath(__file__))
    moves = {os.path.normpath(path): sources for path, sources in DATA["editable"].items()}
    entries, packages, ignored, searched = {}, {}, set(), {}

    def use(source, is_entry):
        # A finder may name a package by its __init__.py.
        old, new = (os.path.dirname(one) if one.endswith("/__init__.py") else one for one in (source["old"], source["new"]))
        ignored.update(os.path.join(old, path) for path in source["ignored"])
        if not is_entry:
            packages[new] = old
            return source["new"]
        # The slash tells this entry from one that the check adds for the same folder.
        entries[new + "/"] = old
        return new + "/"

    def moved(paths, is_entry=False):
        result = []
        for path in paths:
            sources = moves.get(os.path.normpath(path)) if isinstance(path, str) else None
            result += [use(one, is_entry) for one in sources] if sources else [path]
        return result

    # The check itself has put there whatever precedes this module's folder.
    listed = [os.path.abspath(path) for path in os.environ.get("PYTHONPATH", "").split(os.pathsep)]
    for source in DATA["searched"]:
        new = source["new"]
        if new in sys.path and new in listed and here in listed[:listed.index(new)]:
            sys.path[sys.path.index(new)] = use(source, True)
    sys.path[:] = moved([path for path in sys.path if path != here], True)
    # The finders of setuptools, Hatchling and others keep their paths in dictionaries.
    modules = [module for name, module in list(sys.modules.items()) if "editable" in name]
    for holder in modules + sys.meta_path:
        for name, table in list(getattr(holder, "__dict__", {}).items()):
            if type(table) is dict and not name.startswith("__"):
                for key, value in list(table.items()):
                    if isinstance(value, list):
                        table[key] = moved(value)
                    elif isinstance(value, str):
                        table[key] = moved([value])[0]

    class Watcher:
        """Notes where each import began, because sys.path may change."""

        @staticmethod
        def find_spec(name, path=None, target=None):
            if path is None:
                searched[name] = list(sys.path)

    def folders_without_redirection(name, path):
        from importlib.machinery import PathFinder
        parts = name.split(".")
        folders = [entries.get(one, one) for one in searched.get(parts[0], sys.path)]
        for part in parts[:-1]:
            spec = PathFinder.find_spec(part, folders)
            if spec is None:
                # The finder of an editable install comes after sys.path.
                return [old + one[len(new):] for one in map(str, path or []) for new, old in packages.items() if (one + "/").startswith(new + "/")]
            folders = list(spec.submodule_search_locations or [])
        # That of setuptools also supplies the direct children of a package that was found elsewhere.
        mapped = [getattr(module, "MAPPING", {}).get(name.rpartition(".")[0]) for module in modules]
        return folders + [packages[one] for one in mapped if one in packages]

    class Generated:
        """Supplies an ignored module if the import would have reached the clone, and the metadata of setup.py develop."""

        @staticmethod
        def find_spec(name, path=None, target=None):
            if name.rpartition(".")[2] not in names:
                return None
            from importlib.machinery import PathFinder
            spec = PathFinder.find_spec(name, folders_without_redirection(name, path))
            if spec and ignored.intersection(spec.submodule_search_locations or [spec.origin]):
                return spec

        @staticmethod
        def find_distributions(context=None):
            from importlib.metadata import DistributionFinder, MetadataPathFinder
            wanted = context or DistributionFinder.Context()
            path = [old for new, old in entries.items() if new in wanted.path]
            return MetadataPathFinder.find_distributions(DistributionFinder.Context(name=wanted.name, path=path))

    names = {os.path.basename(path).split(".")[0] for path in ignored}
    if (entries or packages) and sys.version_info >= (3, 8):
        sys.meta_path[:] = [Watcher] + sys.meta_path + [Generated]
    # This module hides any other of its name.
    own = sys.modules.pop("sitecustomize")
    try:
        import sitecustomize
    except ImportError:
        sys.modules["sitecustomize"] = own
    redirect.module = own

redirect()
`;

/** It names the module's folder. */
export const HOOK_VARIABLE = "AGENTQ_PYTHON_HOOK";
const LOADER =
  "# This points editable installs at the checkout in the checks of agentq. It does nothing elsewhere.\n" +
  `import os, sys; "${HOOK_VARIABLE}" in os.environ and sys.path.insert(0, os.environ["${HOOK_VARIABLE}"])\n`;

/**
 * Writes the module into `folder`. A check may assign `PYTHONPATH`, so each of `sites` that is writable gets a file that
 * finds the module without it.
 * @param sites the `site-packages` that hold the editable installs
 * @throws `io-error`
 */
export function writeHook(folder: string, data: PythonRedirection, sites: readonly string[]): void {
  writingTo(folder, () => {
    fs.mkdirSync(folder, { recursive: true });
    const text = `# coding: utf-8\nDATA = ${JSON.stringify(data)}${HOOK}`;
    fs.writeFileSync(join(folder, "sitecustomize.py"), text);
  });
  for (const site of sites) {
    quietly(() => fs.writeFileSync(join(site, "agentq.pth"), LOADER, { flag: "wx" }));
  }
}
