/**
 * The shell text for one Python install.
 *
 *     first run    the command as typed. It notes the own packages that it has built, and stores their build backends.
 *     later runs   build those packages again, without the index if they can
 *
 * Own packages are the project, its workspace members and its path dependencies. Only a lone `uv sync` is repeated as
 * typed. pip would fetch each URL again, Poetry cannot build offline, and one command may undo a part of another.
 */
import { posix } from "node:path";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import { hash } from "../../../platform/hash.ts";
import { shellWord } from "../../../platform/process/shell-word.ts";
import { type Install, variablesOf } from "../../settings/install.ts";
import { named, namesIn, type Place, read } from "./family.ts";
import { activate } from "./python-activation.ts";

export const BUILD_FILE = /^(pyproject\.toml|setup\.py)$/;

/** It has a list of own packages for each command. */
const LISTS = ".venv/own";
/** The own packages that were there after the last command. */
const LAST_LIST = ".venv/own.txt";
const BACKENDS = ".venv/backends";
const PIP_LOG = '"$PWD"/.venv/pip.log';

/** Prints the packages that came from a folder of the checkout, as requirements. */
const LIST_OWN = "grep -hs dir_info .venv/lib/*/site-packages/*/direct_url.json | " +
  String
    .raw`sed -E '/\/\.venv\//d; /"editable": ?true/ s/file:/-e file:/; s/.*"((-e )?file:[^"]*)".*/\1/'`;

/** The options that say where build backends come from, and how they run. */
const BUILD_OPTION =
  /^(-[if]|--((extra-)?index-url|(default-)?index|index-strategy|find-links|trusted-host|config-settings?|no-build-isolation-package))(=|$)/;
const BUILD_SWITCH = /^--no-(index|build-isolation)$/;

const listOf = ({ text }: Install): string => `${LISTS}/${hash("sha256", text).slice(0, 8)}`;

/** Sets `own`, and fails if there is no such package. A later command may have replaced one. */
const readOwn = (install: Install): string =>
  `own=$(grep -xFf ${LAST_LIST} ${listOf(install)}${
    install.manager === "poetry" ? ' | grep -vxF -e "-e file://$(pwd -P)"' : ""
  })`;

const noteOwn = (install: Install): string =>
  `mkdir -p ${LISTS} && before=$(cat ${LAST_LIST} 2>/dev/null; true) && ${LIST_OWN} >${LAST_LIST} && ` +
  `{ grep -vxF -e "$before" ${LAST_LIST} >${listOf(install)}; true; }`;

/** Spells another call with the command's variables, and with those of its options that match. */
function callLike(install: Install, call: string, option = BUILD_OPTION): string {
  const { words } = install;
  const options = words.flatMap((word, index) => {
    if (option.test(word)) return words.slice(index, index + (word.includes("=") ? 1 : 2));
    return option === BUILD_OPTION && BUILD_SWITCH.test(word) ? [word] : [];
  });
  return variablesOf(install) + [call, ...options.map((word) => shellWord(word))].join(" ");
}

export function pythonScript(install: Install, place: Place, isKept: boolean): string {
  if (install.manager === "poetry") return poetry(install, isKept);
  return install.manager === "pip" ? pip(install, isKept) : uv(install, place, isKept);
}

/** uv would ask the index even about what it has in its cache. */
const offline = (command: string): string => `(export UV_OFFLINE=1; ${command}) 2>/dev/null`;
const offlineFirst = (command: string): string => `${offline(command)} || ${command}`;

function uv(install: Install, place: Place, isKept: boolean): string {
  const { manager, words } = install;
  const folder = byteString(install.folder);
  const start = `${activate("")}export UV_PROJECT_ENVIRONMENT="$VIRTUAL_ENV"; `;
  const command = [install.command, ...withOwnKeys(place)].join(" ");
  const build = callLike(install, "uv pip install -p .venv --no-deps --reinstall $own");
  const buildOwn = `if ${readOwn(install)}; then ${offlineFirst(build)}; fi`;
  if (isKept) {
    const isAlone = namesIn(place, posix.join(folder, LISTS)).length <= 1;
    return start + (manager === "uv" && isAlone ? offlineFirst(command) : buildOwn);
  }
  // Without a lock file, the cache must not choose the versions while there is an index.
  const hasOwnRule = words.some((word) => /^--(offline|(no-)?refresh)$/.test(word));
  const online = hasOwnRule ? command : `${command} --refresh`;
  if (manager === "uv pip") {
    const create = callLike(install, "uv venv .venv", /^(-p|--python)(=|$)/);
    // The cache may also have a build of another commit.
    return `${start}{ test -d .venv || ${create}; } && export UV_PYTHON="$VIRTUAL_ENV" && ` +
      `if ${online}; then ${noteOwn(install)}; ` +
      `else ${offline(command)} && ${noteOwn(install)} && ${buildOwn}; fi`;
  }
  const isLocked = named(place, /^uv\.lock$/)
    .some((lock) => `${folder}/`.startsWith(lock.slice(0, -"uv.lock".length)));
  const run = isLocked ? offlineFirst(command) : `${online} || ${offline(command)}`;
  return `${start}{ ${run}; } && ${noteOwn(install)}`;
}

/** With its own cache keys, a package is not built again for a new time of its manifest. */
const withOwnKeys = (place: Place): string[] =>
  named(place, BUILD_FILE).map((path) => read(place, path))
    .filter((text) => text.includes("cache-keys"))
    .flatMap((text) => /^\[project\][^]*?^name *= *["'](\w[\w.-]*)/m.exec(text)?.[1] ?? [])
    .map((name) => `--reinstall-package ${name}`);

/** Without this, older versions of pip do not record where a package came from. */
const WITH_PIP = "export PIP_USE_PEP517=1; ";
/** An environment of uv has no pip, so the machine's would install elsewhere. */
const ADD_PIP = "{ test -e .venv/bin/pip || .venv/bin/python -m ensurepip --default-pip; }";

const buildWithPip = (install: Install, options: string): string =>
  callLike(install, `PIP_REQUIRE_HASHES=0 .venv/bin/pip install -q --no-deps $own ${options}`);

const buildOffline = (install: Install): string =>
  `${buildWithPip(install, `--no-index -f ${BACKENDS}`)} 2>/dev/null`;

/** Only pip's log tells all that a build asks for. What cannot be stored here is fetched by each run. */
const storeBackends = (install: Install): string =>
  String.raw`sed -n 's/.*  Collecting \([^ ]*\).*/\1/p' ${PIP_LOG} | sort -u | ` +
  `while read -r name; do ${
    callLike(install, `PIP_REQUIRE_HASHES=0 .venv/bin/pip wheel -q -w ${BACKENDS} "$name"`)
  }; done`;

function pip(install: Install, isKept: boolean): string {
  const { command, words } = install;
  const start = activate("") + WITH_PIP;
  // A list of requirements may name the index that has the backends.
  if (isKept) {
    return `${start}if ${readOwn(install)}; then ${buildOffline(install)} || ${command}; fi`;
  }
  const upgrade = words.some((word) => /^--group(=|$)/.test(word))
    ? [callLike(install, ".venv/bin/pip install -q 'pip>=25.1'")]
    : [];
  return start + [
    "{ test -d .venv || python3 -m venv .venv; }",
    ADD_PIP,
    "hash -r",
    ...upgrade,
    `PIP_LOG=${PIP_LOG} ${command}`,
    noteOwn(install),
    `{ ${readOwn(install)} && ${storeBackends(install)}; rm -f ${PIP_LOG}; }`,
  ].join(" && ");
}

/** Poetry builds the project itself without a backend. pip builds the path dependencies. */
function poetry(install: Install, isKept: boolean): string {
  const { command, words } = install;
  // Poetry would otherwise install into an active environment, or into a shared one that keeps old packages.
  const start = "unset VIRTUAL_ENV CONDA_PREFIX PIP_USER PIP_TARGET PIP_PREFIX PIP_PYTHON; " +
    `export POETRY_VIRTUALENVS_CREATE=true POETRY_VIRTUALENVS_IN_PROJECT=true; ${WITH_PIP}`;
  if (isKept) {
    const others = `if ${readOwn(install)}; then ${buildOffline(install)} || ${command}; fi`;
    const root = callLike(install, "poetry install --only-root");
    return start + (words.includes("--no-root") ? others : `${others} && ${root}`);
  }
  const store = `${ADD_PIP} && ${buildWithPip(install, `--log ${PIP_LOG}`)} && ${
    storeBackends(install)
  }`;
  return `${start}${command} && ${noteOwn(install)} && ` +
    `{ ${readOwn(install)} && ${store}; rm -f ${PIP_LOG}; }`;
}
