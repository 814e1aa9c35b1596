/** A check's checkout has empty submodules and LFS pointers. These commands fetch their content. */
import type { Install } from "./ecosystems/ecosystem.ts";
import { joinPath, listPaths, type Project } from "./project.ts";

const ATTRIBUTES_DEPTH = 3;

export function contentInstalls(project: Project): Install[] {
  const installs: Install[] = [];
  if (/^\s*\[submodule\b/m.test(project.read(".gitmodules"))) {
    installs.push({ run: "git submodule update --init --recursive", inputs: ["/.gitmodules"] });
  }
  const lfsPatterns = ["", ...listPaths(project, ATTRIBUTES_DEPTH)].flatMap((folder) =>
    [
      ...project.read(joinPath(folder, ".gitattributes")).matchAll(
        /^ *([^#\s]\S*)\s.*\bfilter=lfs\b/gm,
      ),
    ]
      .map(([, pattern]) => folder === "" ? pattern! : `/${folder}/`)
  );
  if (lfsPatterns.length > 0) {
    // Without the filter in the repository's configuration, `git lfs pull` may leave the pointers in place.
    const run = "git lfs install --local --skip-repo && git lfs pull";
    installs.push({ run, inputs: [".gitattributes", ...lfsPatterns] });
  }
  return installs;
}
