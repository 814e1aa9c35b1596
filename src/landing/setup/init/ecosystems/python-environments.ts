/**
 * The commands that install a Python project into `.venv`.
 *
 *     setup       installs everything, and so fetches the build backends too
 *     cleaning    removes what the builds wrote among the sources
 *     every run   builds the checkout's own packages again, without the index if it can
 *
 * Own packages are the project, its workspace members and its path dependencies. A task may change which there are, so
 * the commands look them up.
 */
import type { Project } from "../project.ts";
import { commandLine } from "./ecosystem.ts";
import {
  type CiInstall,
  type CiTests,
  type Installer,
  namesProject,
  PROJECT,
} from "./python-ci.ts";
import {
  filesReadFrom,
  hasManifest,
  hasPoetryPackage,
  mentions,
  readPyproject,
  REQUIREMENTS,
  TEST_REQUIREMENTS,
  usualLists,
} from "./python-manifest.ts";

export interface Environment {
  readonly install: string;
  /** What `setup` does after the install, so that `build` can work. */
  readonly prepare: readonly string[];
  readonly build: string;
  /** The files that the install reads, apart from the usual manifests. */
  readonly inputs: readonly string[];
  /** What a command begins with in order to run in the environment, unless that is activated. */
  readonly runner?: string;
  /** Text in which the names of the installed packages occur. */
  readonly declared: string;
  /** Whether the project itself is installed. */
  readonly isInstalled: boolean;
}

export interface Wanted {
  /** The programs that the checks call. The first is pytest or Django. */
  readonly tools: readonly string[];
  readonly ci: CiTests | undefined;
  /** What the CI runs in the project's folder. */
  readonly ciCommands: readonly string[];
}

/** Follows the CI exactly if all of its install was read. Otherwise, the CI only adds to the usual install. */
export function environmentOf(files: Project, wanted: Wanted): Environment & { isExact: boolean } {
  const installer = installerOf(files, wanted);
  const make = { uv, poetry, pip }[installer];
  const followed = wanted.ci?.installs.filter((one) => one.installer === installer) ?? [];
  const [framework = ""] = wanted.tools;
  const usual = {
    ...make(files, framework, followed.map((one) => additionsOf(files, one)), true),
    isExact: false,
  };
  if (!tellsAll(wanted, installer, followed)) return usual;
  const exact = make(files, framework, followed, false);
  // The CI's linters share the environment of the tests. uv adds what each of them needs by itself.
  const lacksTool = (installer === "uv" ? [framework] : wanted.tools).some((tool) =>
    mentions(usual.declared, tool) && !mentions(exact.declared, tool)
  );
  // An install that is not editable may leave a copy of the sources in `build`, where a linter finds it.
  const misleadsLinter = wanted.tools.length > 1 &&
    followed.some(({ parts }) => parts.some(([first = ""]) => PROJECT.test(first)));
  const isTooNarrow = omitsNeededGroup(files, followed, wanted.tools.slice(1));
  return lacksTool || misleadsLinter || isTooNarrow ? usual : { ...exact, isExact: true };
}

/** Whether the last install may leave out a linter, or what an earlier call of Poetry has installed. */
function omitsNeededGroup(
  files: Project,
  installs: readonly CiInstall[],
  linters: readonly string[],
): boolean {
  const { tool, "dependency-groups": groups } = readPyproject(files);
  const tables: Record<string, unknown> = { ...groups, ...Object(tool.poetry?.group) };
  const hasLinter = (name: string): boolean =>
    linters.some((linter) =>
      name === "dev" || mentions(JSON.stringify(tables[name] ?? ""), linter)
    );
  return installs.at(-1)!.parts.some(([flag = "", names = ""]) => {
    if (/^--(without|only)$/.test(flag) && installs.length > 1) return true;
    if (/^--(without|no-group)$/.test(flag)) return names.split(",").some(hasLinter);
    return /^--(no-dev|no-default-groups|only)$/.test(flag) && linters.length > 0;
  });
}

const LEAVES_OUT = /^--(no-(?!extra|deps)|without$|only$)/;

function additionsOf(files: Project, install: CiInstall): CiInstall {
  const hasAllGroups = install.parts.flat().includes("--all-groups");
  const isKept = (flag: string): boolean =>
    flag === "--no-root" ? !hasPoetryPackage(files) : hasAllGroups && flag === "--no-group";
  const parts = install.parts
    .filter(([flag = ""]) => !LEAVES_OUT.test(flag) || isKept(flag))
    .map((part) => PROJECT.test(part[0]!) ? ["-e", ...part] : part);
  return { ...install, parts };
}

/** Whether these installs of the CI are all that the suite needs. */
function tellsAll(
  { ci, ciCommands }: Wanted,
  installer: Installer,
  followed: readonly CiInstall[],
): boolean {
  if (!ci?.isWhole || followed.length < ci.installs.length) return false;
  const suiteIsElsewhere = (ci.depth > 0 || ci.call.includes("-k")) &&
    ciCommands.some((line) => /\b([tn]ox|hatch)\b/.test(line));
  if (suiteIsElsewhere) return false;
  return installer === "pip" ? followed.some(namesProject) : followed.length > 0;
}

function installerOf(files: Project, { ci, ciCommands }: Wanted): Installer {
  const { project, tool } = readPyproject(files);
  const calls = (pattern: RegExp) => ciCommands.some((line) => pattern.test(line));
  const usesOnlyPip = ci?.isWhole && ci.installs.some(namesProject) &&
    ci.installs.every(({ line }) => !/^(uv|poetry) /.test(line)) &&
    !calls(/^(uv (sync|run)|poetry (install|sync))\b/);
  if (usesOnlyPip) return "pip";
  if (files.has("poetry.lock") && calls(/^poetry (install|sync)\b/)) return "poetry";
  const needsUv = tool.uv?.workspace ?? tool.uv?.sources;
  const ciUsesUv = !ci?.installs.some(namesProject) &&
    (calls(/^uv sync\b/) || ci?.isWhole && ci.installs.some(({ installer }) => installer === "uv"));
  if (files.has("uv.lock") || needsUv || project && ciUsesUv) return "uv";
  const usesPoetry = files.has("poetry.lock") || tool.poetry?.dependencies !== undefined ||
    project && calls(/^poetry (install|sync)\b/);
  return usesPoetry ? "poetry" : "pip";
}

/** Several installs add up, so only the last one can leave something out. */
function optionsOf(installs: readonly CiInstall[], usual: readonly string[][]): string[][] {
  const earlier = installs.slice(0, -1).flatMap(({ parts }) => parts)
    .filter(([flag = ""]) => !LEAVES_OUT.test(flag));
  const all = [...usual, ...earlier, ...installs.at(-1)?.parts ?? []]
    .map(([flag = "", ...value]) => [flag.replace("--only-group", "--group"), ...value]);
  const has = (name: string) => all.some(([flag]) => flag === name);
  return [...new Map(all.map((part) => [part.join(" "), part])).values()].filter(([flag = ""]) =>
    !(has("--all-extras") && /^(-E|--extras?)$/.test(flag)) &&
    !(has("--all-groups") && flag === "--group")
  );
}

/** The text of the project's dependencies, with the extras and groups that these words choose. */
function declaredBy(files: Project, words: readonly string[]): string {
  const { project, "dependency-groups": groups } = readPyproject(files);
  const namesGroup = (index: number): boolean => /^--(group|with|only)$/.test(words[index - 1]!);
  function chosen(lists: Record<string, unknown> = {}, kind: "extras" | "groups"): unknown[] {
    const names = words.filter((_, index) => namesGroup(index) === (kind === "groups"))
      .flatMap((word) => word.split(/[\s,[\]]/));
    return Object.entries(lists)
      .filter(([name]) => names.includes(name) || words.includes(`--all-${kind}`))
      .map(([, list]) => list);
  }
  return JSON.stringify([
    words,
    project?.dependencies,
    chosen(project?.["optional-dependencies"], "extras"),
    chosen(groups, "groups"),
  ]);
}

/** A lock file that is not committed stays with the environment that was made from it. */
function keptLock({ has }: Project, name: string): { keep: string[]; restore: string } {
  return has(name) ? { keep: [], restore: "" } : {
    keep: [`cp ${name} .venv/`],
    restore: `{ test -e ${name} || cp .venv/${name} .; } && `,
  };
}

/** Without this, uv would use an earlier build for as long as the package's manifest is unchanged. */
const UV_OWN =
  `own=$(awk -F'"' '/^name =/ { name = $2 } /^source = . (editable|directory)/ { print "--reinstall-package", name }' uv.lock)`;

/** uv would ask the index even about what it has in its cache. */
const offlineFirst = (command: string): string =>
  `{ ${command} --offline 2>/dev/null || ${command}; }`;

/** @param addsUsual whether to add the lists that tests usually need to what the CI installs */
function uv(
  files: Project,
  framework: string,
  followed: readonly CiInstall[],
  addsUsual: boolean,
): Environment {
  const { tool, "build-system": backend } = readPyproject(files);
  const { extras = [], groups = [] } = addsUsual ? usualLists(files) : {};
  const options = optionsOf(followed, [
    ...files.has("uv.lock") ? [["--locked"]] : [],
    ...tool.uv?.workspace && addsUsual ? [["--all-packages"]] : [],
    ...extras.map((name) => ["--extra", name]),
    ...groups.filter((name) => name !== "dev").map((name) => ["--group", name]),
  ]);
  const flags = options.filter(([flag]) => flag !== "--with").flat();
  const added = options.filter(([flag]) => flag === "--with").flatMap((part) => part.slice(1));
  const declared = declaredBy(files, [...flags, ...added, "--group", "dev"]) +
    JSON.stringify(tool.uv?.["dev-dependencies"] ?? []);
  if (framework === "pytest" && !mentions(declared, framework)) added.push(framework);
  const sync = commandLine(["uv", "sync", ...flags]);
  const { keep, restore } = keptLock(files, "uv.lock");
  const rebuild = `${sync}${added.length > 0 ? " --inexact" : ""} $own`;
  return {
    install: [
      ...restore ? ["uv lock --refresh"] : [],
      UV_OWN,
      offlineFirst(`${sync} $own`),
      ...added.length > 0 ? [offlineFirst(`uv pip install -q -p .venv ${commandLine(added)}`)] : [],
    ].join(" && "),
    prepare: keep,
    build: `${restore}${UV_OWN} && { ${rebuild} --offline || ${rebuild}; }`,
    inputs: ["uv.lock", "/uv.toml"],
    runner: `${commandLine(["uv", "run", ...flags])} `,
    declared,
    isInstalled: Boolean(tool.uv?.package ?? backend),
  };
}

const PIP = ".venv/bin/pip install -q";
/** Prints the packages that came from a folder, as a list of requirements. */
const PIP_OWN =
  `grep -hs dir_info .venv/lib/*/site-packages/*/direct_url.json | sed -E '/"editable": ?true/ s/file:/-e file:/; s/.*"((-e )?file:[^"]*)".*/\\1/'`;
/** Only pip's log tells all that a backend asks for. What cannot be stored here is fetched by each run. */
const STORE_BACKENDS =
  `{ sed -n 's/.*  Collecting \\([^ ]*\\)$/\\1/p' .venv/pip.log | sort -u | xargs -rn1 .venv/bin/pip wheel -q -w .venv/backends || true; }`;
const BUILD_OWN = `${PIP} --use-pep517 --no-deps -r .venv/own.txt`;

const unlessNoneOwn = (command: string): string => `if test -s .venv/own.txt; then ${command}; fi`;

const buildWithPip = (online: string): string =>
  unlessNoneOwn(`${BUILD_OWN} --no-index -f .venv/backends || ${online}`);

/** Poetry would otherwise install into an active environment, or into a shared one that keeps old packages. */
const POETRY =
  "env -u VIRTUAL_ENV -u CONDA_PREFIX POETRY_VIRTUALENVS_CREATE=true POETRY_VIRTUALENVS_IN_PROJECT=true poetry install";

/** Poetry cannot build a path dependency again, or without the index. So pip builds those. */
function poetry(
  files: Project,
  _framework: string,
  followed: readonly CiInstall[],
  addsUsual: boolean,
): Environment {
  const { tool } = readPyproject(files);
  const { extras = [] } = addsUsual ? usualLists(files) : {};
  const flags = optionsOf(followed, extras.map((name) => ["--extras", name])).flat();
  const isInstalled = !flags.includes("--no-root") && tool.poetry?.["package-mode"] !== false;
  const { keep, restore } = keptLock(files, "poetry.lock");
  const install = `rm -rf .venv && ${POETRY} ${commandLine(flags)}`.trim();
  const buildRoot = flags.includes("--no-root") ? "" : ` && ${restore}${POETRY} --only-root`;
  return {
    install,
    prepare: [
      ...keep,
      `${PIP_OWN} | sed "\\\\|file://$(pwd -P)$|d" >.venv/own.txt`,
      unlessNoneOwn(`${BUILD_OWN} --log .venv/pip.log && ${STORE_BACKENDS}`),
    ],
    build: buildWithPip(BUILD_OWN) + buildRoot,
    inputs: ["poetry.lock", "/poetry.toml"],
    declared: declaredBy(files, [...flags, "--with", "dev"]) + JSON.stringify(tool.poetry ?? {}),
    isInstalled,
  };
}

function usualPackages(files: Project): string[] {
  const { project, "build-system": backend } = readPyproject(files);
  const { extras, groups } = usualLists(files);
  const isPackage = hasManifest(files, "setup.py") || project !== undefined ||
    backend !== undefined;
  return [
    ...[...REQUIREMENTS, ...TEST_REQUIREMENTS].filter(files.has).flatMap((path) => ["-r", path]),
    ...isPackage ? ["-e", extras.length > 0 ? `.[${extras.join(",")}]` : "."] : [],
    ...groups.flatMap((name) => ["--group", name]),
  ];
}

function pip(
  files: Project,
  framework: string,
  followed: readonly CiInstall[],
  addsUsual: boolean,
): Environment {
  const usual = addsUsual ? [framework, ...usualPackages(files)] : [];
  const calls = [
    ...addsUsual ? [usual] : [],
    ...followed.filter((one) => namesProject(one) || one.parts.some(([first]) => first![0] !== "-"))
      .map(({ parts }) => parts.flat()).filter((call) =>
        !call.every((word) => usual.includes(word))
      ),
  ];
  const words = calls.flat();
  const read = filesReadFrom(files, words.map((word) => word.replace(/\[.*/, "")));
  const lists = read.filter((path) => !/\.(toml|py|cfg)$/.test(path));
  const listed = lists.map(files.read).join("\n").replace(/#.*/g, "");
  const declared = declaredBy(files, words) + listed;
  if (!mentions(declared, framework)) calls.push([framework]);
  // Older versions of pip have no --group. Without --use-pep517, they do not record where a package came from.
  const upgrade = words.includes("--group") ? [`${PIP} 'pip>=25.1'`] : [];
  const installs = calls.map((call) =>
    `${PIP} --use-pep517 --log .venv/pip.log ${commandLine(call)}`
  );
  return {
    // Without --clear, a dependency that was removed would stay installed.
    install: ["python3 -m venv --clear .venv", ...upgrade, ...installs].join(" && "),
    prepare: [`${PIP_OWN} >.venv/own.txt`, unlessNoneOwn(STORE_BACKENDS)],
    // The lists may name the index that has the backends.
    build: buildWithPip(`{ ${installs.join(" && ")}; }`.replaceAll(" --log .venv/pip.log", "")),
    inputs: [
      "**/*requirements*.txt",
      "**/requirements/**/*.txt",
      "constraints*.txt",
      ...read.filter((path) => !/^(?!\.\.).*requirements.*\.txt$/.test(path)).map((path) =>
        `/${path}`
      ),
    ],
    declared,
    isInstalled: words.some((word) => PROJECT.test(word)) || /^(-e +)?\.(\[|\s*$)/m.test(listed),
  };
}
