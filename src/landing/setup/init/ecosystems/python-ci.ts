/** Finds out how the CI prepares and calls a project's Python tests. */
import { isHarmless } from "../kinds.ts";
import type { Project } from "../project.ts";
import type { Reached } from "../reach.ts";
import { flagsWithValues, type ReachedJob, systemTestsIn } from "./ecosystem.ts";
import { readPyproject } from "./python-manifest.ts";

export const LINTERS = /^(ruff|mypy|(based)?pyright|ty|flake8|pylint|black|isort)$/;
export const PROJECT = /^\.\/?(\[|$)/;

export type Installer = "uv" | "poetry" | "pip";

/** One command that installs packages. */
export interface CiInstall {
  readonly installer: Installer;
  /** The command as the CI has it. */
  readonly line: string;
  /** What `init` can carry over: each option with its value, and each package. */
  readonly parts: readonly (readonly string[])[];
  readonly dropped: readonly string[];
}

export interface CiTests {
  readonly installs: readonly CiInstall[];
  /** The call of pytest or Django. */
  readonly call: readonly string[];
  readonly isSelfHosted: boolean;
  /** How far below the top folder the tests are that it names. */
  readonly depth: number;
  /** The paths and markers that it selects. */
  readonly suite: string;
  /** Whether the installs are all that the checks of any job rely on. */
  readonly isWhole: boolean;
}

const TAKES_VALUE = new RegExp(`^(${
  [
    "-[cefiprtCEP]",
    "--(no-|only-)?(group|extra|binary)",
    "--(extras|with(out|-\\w+)?|only|project|python|requirement|constraint|editable|target|prefix|src)",
    "--(index|resolution|prerelease|exclude-newer|timeout|retries|proxy|cert|log|cache-dir)",
    "--([\\w-]+-)?(package|index-url|strategy|links|file|host|settings?|bar|feature|action|mode|backend)",
  ].join("|")
})$`);
/** The options that choose what is installed. */
const CARRIED: Readonly<Record<Installer, RegExp>> = {
  uv:
    /^--((no-|only-)?(group|extra)|all-(extras|groups|packages)|no-(dev|default-groups|editable)|with)$/,
  poetry: /^(-E|--(extras|with|without|only|all-(extras|groups)|no-root))$/,
  pip:
    /^(-[cefir]|--(requirement|constraint|editable|group|no-deps|find-links|(extra-)?index-url))$/,
};
/** The options that make no difference to a new environment. */
const IMMATERIAL =
  /^(-[qvnpU]+|--|--(quiet|verbose|locked|frozen|dev|python|isolated|sync|upgrade|system|user|(no-)?ansi|no-(sync|interaction|progress|cache(-dir)?)|timeout|retries|disable-pip-version-check))$/;
const CHOOSES_LIST = /(^| )(-[rE]|--(all-\w+|extras?|group|with))\b|[[,]\w/g;
const OMITS_GROUP = /^--(no-(dev|group|default-groups)|without|only)$/;
const INSTALLERS = /^(pip|uv|poetry)(?![\w-])/;

/** Each option with its value, and each operand. */
function partsOf(words: readonly string[]): string[][] {
  const parts: string[][] = [];
  for (let at = 0; at < words.length; at++) {
    const word = words[at]!.replace(/^-[qvU]+(?=[er]$)/, "-");
    const attached = /^(--[\w-]+)=(.*)|^(-[cerE])(.+)/.exec(word);
    if (attached) parts.push(attached.slice(1).filter((part) => part !== undefined));
    else parts.push(TAKES_VALUE.test(word) ? [word, words[++at] ?? ""] : [word]);
  }
  return parts;
}

/** Where the program begins in a `uv run` or a `poetry run`. A variable before it stands for options. */
function startOfProgram(words: readonly string[]): number {
  const start = words.findIndex((word, index) =>
    index > 1 && !/^[-$]/.test(word) && !TAKES_VALUE.test(words[index - 1]!)
  );
  return start < 0 ? words.length : start;
}

/** Removes a leading `uv run`, `poetry run`, `coverage run -m` or `python -m`. */
export function withoutRunner(words: readonly string[]): readonly string[] {
  if (/^python[\d.]*$/.test(words[0] ?? "")) {
    return withoutRunner(words.slice(words[1] === "-m" ? 2 : 1));
  }
  if (words[0] === "coverage" && words[1] === "run" && words.includes("-m")) {
    return words.slice(words.indexOf("-m") + 1);
  }
  if (!/^(uv|poetry)$/.test(words[0] ?? "") || words[1] !== "run") return words;
  return withoutRunner(words.slice(startOfProgram(words)));
}

/** The words with which pytest is called. Only as a module does it import from the current folder. */
export const pytestIn = (words: readonly string[]): string =>
  words.at(-withoutRunner(words).length - 1) === "-m" ? "python -m pytest" : "pytest";

export function isTestCall(words: readonly string[]): boolean {
  const [tool = "", task] = withoutRunner(words);
  return tool === "pytest" || /(^|\/)manage\.py$/.test(tool) && task === "test";
}

/** Null for a command that installs nothing but an installer. */
export function installOf(files: Project, words: readonly string[]): CiInstall | null {
  const command = withoutRunner(words);
  const start = /^((uv )?pip3? install|uv sync|poetry (install|sync))( |$)/.exec(command.join(" "));
  if (start === null) return null;
  const installer = start[1]!.includes("pip") ? "pip" : command[0] as Installer;
  const parts = partsOf(command.slice(start[1]!.split(" ").length))
    .filter(([first = ""]) => !INSTALLERS.test(first));
  const install = readParts(files, installer, words, parts);
  return installer === "pip" && install.parts.length + install.dropped.length === 0
    ? null
    : install;
}

function readParts(
  { has }: Project,
  installer: Installer,
  words: readonly string[],
  all: readonly string[][],
): CiInstall {
  function isCarried([first = "", value = ""]: readonly string[]): boolean {
    if (/[$`*]|\.toml$/.test(first + value)) return false;
    if (first.startsWith("-") && !CARRIED[installer].test(first)) return false;
    // An earlier step may have made the file.
    const path = (value || first).replace(/\[.*/, "");
    return !/^[\w.-]*\/|\.(txt|whl)$/.test(path) || has(path);
  }
  const parts = all.filter(([first = ""]) => !IMMATERIAL.test(first));
  return {
    installer,
    line: words.join(" "),
    parts: parts.filter(isCarried),
    dropped: parts.filter((part) => !isCarried(part)).flat(),
  };
}

/** Whether a call of pip installs the project or its lists, and not only tools. */
export const namesProject = ({ installer, parts }: CiInstall): boolean =>
  installer === "pip" &&
  parts.some(([first = ""]) => /^(-[re]|--(requirement|editable|group))$|^\./.test(first));

/** Commands that add nothing to the environment, or that `installOf` reads. */
const UNDERSTOOD =
  /^((uv )?pip3? (install|list|freeze)|pipx|uvx|uv (sync|venv|python|lock)|poetry|venv|source|\.|(sudo )?apt(-get)?|curl|$)( |$)|--version$/;

/** An install that may not run, or may fail, is dropped. */
function installsIn(files: Project, commands: readonly Reached[]): CiInstall[] {
  return commands.flatMap(({ words, folder, isCertain }, index) => {
    const install = folder === "" ? installOf(files, words) : null;
    if (install === null) return [];
    const isGuarded = /^(\[+|test)$/.test(commands[index - 1]?.words[0] ?? "");
    return isCertain && !isGuarded ? install : { ...install, parts: [], dropped: [...words] };
  });
}

/** Null for a job that does not run the tests. */
function testsOf(files: Project, job: ReachedJob): CiTests | null {
  const { commands, hasUnreadInstall, isSelfHosted = false } = job;
  const call = commands.find(({ words }) => isTestCall(words))?.words;
  if (call === undefined) return null;
  // Extras that exclude each other are installed and tested in turn.
  const find = readPyproject(files).tool.uv?.conflicts ? "findIndex" : "findLastIndex";
  const upToTests = commands.slice(0, commands[find](({ words }) => isTestCall(words)) + 1);
  const installs = installsIn(files, upToTests);
  // `uv run` installs too.
  if (call[0] === "uv" && !call.includes("--no-sync")) {
    installs.push(readParts(files, "uv", call, partsOf(call.slice(2, startOfProgram(call)))));
  }
  const command = withoutRunner(call);
  const paths = command.map((word) => word.replace(/::.*/, "")).filter(files.has);
  const isRead = ({ words, text, env, isCall }: Reached): boolean =>
    !("PYTHONPATH" in env) && !text.includes("PYTHONPATH") &&
    (isCall || isHarmless(words) || isTestCall(words) || isLinter(words) ||
      UNDERSTOOD.test(withoutRunner(words).join(" ")));
  return {
    installs,
    call,
    isSelfHosted,
    depth: Math.max(0, ...paths.map((path) => path.split(/\w\/\w/).length - 1)),
    suite: [...paths, ...flagsWithValues(command, ["-m"])].join(" "),
    isWhole: !hasUnreadInstall && upToTests.every(isRead) &&
      installs.every(({ dropped }) => dropped.length === 0),
  };
}

export const isLinter = (words: readonly string[]): boolean =>
  LINTERS.test(withoutRunner(words)[0] ?? "");

const hasPart = (installs: readonly CiInstall[], part: readonly string[]): boolean =>
  installs.some(({ parts }) => parts.some((one) => one.join() === part.join()));

/** The jobs whose tests can run here. The first is the one to follow: it names the fewest tests, needs no special machine, and installs the most. */
export function ciTests(files: Project, jobs: readonly ReachedJob[]): CiTests[] {
  const tests = jobs.flatMap((job) => job.needs === null && testsOf(files, job) || [])
    .filter(({ suite }) => suite.includes("not ") || systemTestsIn(suite) === null);
  const breadth = ({ installs }: CiTests): number => {
    const text = installs.flatMap(({ parts }) => parts.flat()).join(" ");
    return text.includes("--all-extras") ? Infinity : text.match(CHOOSES_LIST)?.length ?? 0;
  };
  const [first, ...rest] = tests.sort((a, b) =>
    a.depth - b.depth || Number(a.isSelfHosted) - Number(b.isSelfHosted) ||
    breadth(b) - breadth(a) || Number(b.isWhole) - Number(a.isWhole)
  );
  if (first === undefined) return [];
  // What another job with the same tests does without may be for one version of Python. An extra is for all.
  const peers = rest.filter(({ suite, installs }) => suite === first.suite && installs.length > 0);
  const isCommon = (part: readonly string[]): boolean =>
    PROJECT.test(part.at(-1)!) || /^(-E|--extras?|--all-\w+|--no-(extra|group))$/.test(part[0]!) ||
    peers.every(({ installs }) => hasPart(installs, part));
  const installs = first.installs.map((one) => ({ ...one, parts: one.parts.filter(isCommon) }));
  // The linters and the tasks of every job become checks too.
  const checking = jobs.filter(({ commands }) =>
    commands.some(({ words, isFollowed }) =>
      isFollowed || isLinter(words) || words.includes("unittest")
    )
  );
  const needed = checking.flatMap(({ commands }) => installsIn(files, commands))
    .concat(tests.flatMap((one) => one.installs));
  const isOmittedByAll = (part: readonly string[]): boolean =>
    tests.every((one) => hasPart(one.installs, part)) &&
    checking.every(({ commands }) => commands.some(({ text }) => text.includes(part.join(" "))));
  const omissions = installs.at(-1)?.parts.filter(([flag = ""]) => OMITS_GROUP.test(flag)) ?? [];
  const isWhole = tests.every((one) => one.isWhole) && omissions.every(isOmittedByAll) &&
    !checking.some(({ hasUnreadInstall }) => hasUnreadInstall) &&
    needed.every(({ parts, dropped }) =>
      dropped.length === 0 && parts.every((part) => hasPart(installs, part))
    );
  return [{ ...first, installs, isWhole }, ...rest];
}
