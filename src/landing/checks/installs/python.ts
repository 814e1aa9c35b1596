/** uv, Poetry and pip. Each installs into `.venv`. */
import fs from "node:fs";
import { posix } from "node:path";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import { type Family, namesIn, type Place, read } from "./family.ts";
import { PYTHON_MANAGERS } from "./python-activation.ts";
import { pythonConditions, pythonInputs } from "./python-inputs.ts";
import { pythonScript } from "./python-scripts.ts";

export { activationFor } from "./python-activation.ts";
export { BUILD_FILE } from "./python-scripts.ts";

export const python: Family = {
  managers: PYTHON_MANAGERS,
  folders: (_, installs) => [
    ...new Set(installs.map(({ folder }) => posix.join(byteString(folder), ".venv"))),
  ],
  inputs: pythonInputs,
  conditions: pythonConditions,
  whyAgain: () => "a build may read any file",
  ownFiles: (place, folders) => folders.flatMap((folder) => ownFilesIn(place, folder)),
  requirements: (place, folders) =>
    folders.flatMap((folder) => ownFilesIn(place, folder))
      .filter((path) => path.endsWith(".dist-info/METADATA"))
      .flatMap((path) => read(place, path).match(/^(Name|Requires-Dist):.*/gm) ?? [])
      .sort().join("\n"),
  script: pythonScript,
};

function ownFilesIn(place: Place, environment: string): string[] {
  const root = byteString(fs.realpathSync(place.files.root));
  const sites = namesIn(place, `${environment}/lib`)
    .map((name) => `${environment}/lib/${name}/site-packages`);
  return sites.flatMap((site) =>
    namesIn(place, site).filter((name) => isOwn(place, `${site}/${name}`)).flatMap((name) => [
      ...recordedPaths(read(place, `${site}/${name}/RECORD`)),
      ...namesIn(place, `${site}/${name}`).map((file) => `${name}/${file}`),
    ]).map((path) => posix.relative(root, posix.resolve(root, site, path)))
  ).filter((path) => path.startsWith(`${environment}/`));
}

/** pip clones an editable package from another repository into the environment. That one is not the checkout's. */
function isOwn(place: Place, folder: string): boolean {
  const source = folder.endsWith(".dist-info") ? read(place, `${folder}/direct_url.json`) : "";
  return source.includes('"dir_info"') && !source.includes("/.venv/");
}

/** Each line has a path, a hash and a size. */
const recordedPaths = (record: string): string[] =>
  record.split(/\r?\n/).filter(Boolean)
    .map((line) => line.replace(/,[^,]*,[^,]*$/, "").replace(/^"|"$/g, "")).map(byteString);
