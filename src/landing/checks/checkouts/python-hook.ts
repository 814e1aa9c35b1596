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
}

/** The sources behind each path of an editable install. */
export type PythonRedirection = Readonly<Record<string, readonly Source[]>>;

const HOOK = `
import os, sys

def redirect():
    here = os.path.dirname(os.path.abspath(__file__))
    moves = {os.path.normpath(path): sources for path, sources in DATA.items()}

    def sources_of(path):
        return moves.get(os.path.normpath(path), []) if isinstance(path, str) else []

    def moved(paths):
        return [new for path in paths for new in [one["new"] for one in sources_of(path)] or [path]]

    entries = {one["new"]: one["old"] for path in sys.path for one in sources_of(path)}
    sys.path[:] = moved([path for path in sys.path if path != here])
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

    class Metadata:
        """Supplies the record of the install that setup.py develop keeps beside the clone's sources, and no module."""

        @staticmethod
        def find_spec(name, path=None, target=None):
            return None

        @staticmethod
        def find_distributions(context=None):
            from importlib.metadata import DistributionFinder, MetadataPathFinder
            wanted = context or DistributionFinder.Context()
            path = [old for new, old in entries.items() if new in wanted.path]
            return MetadataPathFinder.find_distributions(DistributionFinder.Context(name=wanted.name, path=path))

    if entries and sys.version_info >= (3, 8):
        sys.meta_path.append(Metadata)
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
