/** Says whether a call of Jest, Vitest, Bun or pytest would run just the files in `$AGENTQ_FAILED`, and could then pass. */
import { flagsWithValues } from "../ecosystems/ecosystem.ts";
import type { Project } from "../project.ts";
import { FAILED_FILES } from "./spelling.ts";

interface Runner {
  /** The start of a command, up to the runner's options. */
  readonly call: RegExp;
  /** One option with its value. Any other may take the appended files as its values, or select files itself. */
  readonly option: RegExp;
  readonly settingsFile: RegExp;
  /** These two are matched against the options and the settings together. */
  readonly measuresCoverage: RegExp;
  readonly threshold: RegExp;
}

const LAUNCHER = String
  .raw`^(cross-env(?: \w+=\S*)+ )?(npx |bunx |pnpm (exec )?|yarn (run )?|bun run |node (--\S+ )*)?(\S*node_modules/\S+/)?`;

const RUNNERS: readonly Runner[] = [
  {
    call: new RegExp(String.raw`${LAUNCHER}jest(\.js)?(?= |$)`),
    option:
      / (-i|--(no-[\w-]+|(ci|coverage|collectCoverage|verbose|silent|colors?|bail|runInBand|forceExit|detectOpenHandles|logHeapUsage|passWithNoTests)(=\S+)?|watch(All)?=false)|(-[cw]|--(config|env|maxWorkers|testTimeout|coverageProvider|coverageDirectory))[= ]\S+)(?= |$)/g,
    settingsFile: /^(package\.json|jest\.config\.\w+)$/,
    measuresCoverage:
      /^.*--(coverage|collectCoverage)\b(?!=false)|collectCoverage"?: *(?!\s|false)/,
    threshold: /coverageThreshold/,
  },
  {
    call: new RegExp(`${LAUNCHER}vitest( run)?(?= |$)`),
    option:
      / (--(no-[\w-]+|run|coverage|typecheck|globals|passWithNoTests|logHeapUsage|(watch|silent|typecheck|coverage\.[\w.]+)=\S+|coverage\.enabled)|(-c|--(config|project|reporter|environment|pool|mode|bail|retry|maxWorkers|testTimeout))[= ]\S+)(?= |$)/g,
    settingsFile: /^vite(st)?\.config\.\w+$/,
    measuresCoverage: /^.*--coverage\b|\benabled: *(?!\s|false)/,
    threshold: /\bthresholds\b|\b(lines|statements|branches|functions|100)['"]?[:=] *(\d|true)/,
  },
  {
    call: /^bun test(?= |$)/,
    option: / --(coverage|bail=\d+|(timeout|preload|coverage-reporter)[= ]\S+)(?= |$)/g,
    settingsFile: /^bunfig\.toml$/,
    measuresCoverage: /^.*--coverage\b|\bcoverage *= *true/,
    threshold: /coverageThreshold/,
  },
  {
    call: /^(uv run (\S+ )*?)?(python -m )?pytest(?= |$)/,
    option:
      / (-[vqxsl]+|-r\w+|--[\w-]+=\S+|--(no-[\w-]+|strict(-\w+)?|verbose|quiet|exitfirst|showlocals|doctest-modules|disable-warnings)|(-[ckmnopW]|--(cov(-report|-config)?|ignore|deselect|durations|maxfail|tb|timeout|dist|color|numprocesses)) [^\s-]\S*|-n\w+)(?= |$)/g,
    settingsFile: /^(pyproject\.toml|\.?pytest\.(ini|toml)|tox\.ini|setup\.cfg|\.coveragerc)$/,
    measuresCoverage: /^.*--cov\b|\baddopts\b.*(\n[ \t].*)*--cov\b/,
    threshold: /fail[-_]under/,
  },
];

const COMMENT_LINE = /^[ \t]*(\/\/|#).*\n?/gm;

/** @param files those of the folder in which the command runs */
export function takesFiles(files: Project, words: readonly string[]): boolean {
  const line = words.map((word) => word.replace(/\s/g, "_")).join(" ");
  const runner = RUNNERS.find(({ call }) => call.test(line));
  if (runner === undefined) return false;
  const options = line.replace(runner.call, "");
  if (options.replace(runner.option, "") !== ` ${FAILED_FILES}`) return false;
  const named = flagsWithValues(words, ["-c", "--config", "--cov-config"])
    .map((word) => word.replace(/^(-[\w-]+=)?(\.\/)?/, ""));
  const settings = [...files.list("").filter((name) => runner.settingsFile.test(name)), ...named]
    .map((path) => files.read(path)).join("\n").replace(COMMENT_LINE, "");
  const text = `${options}\n${settings}`;
  const enforcesCoverage = runner.measuresCoverage.test(text) && runner.threshold.test(text);
  return !enforcesCoverage && !addsPaths(files, settings);
}

/** Whether pytest's `addopts` names tests, which then run beside the appended ones. */
function addsPaths(files: Project, settings: string): boolean {
  const added = /^addopts *=(.*(\n[ \t].*)*)/m.exec(settings)?.[1] ?? "";
  const words: string[] = added.replace(/#.*/g, "").match(/[^\s"',[\]]+/g) ?? [];
  const values = flagsWithValues(words, ["--cov", "--cov-config", "--ignore", "-p"]);
  return words.some((word) =>
    word === "--pyargs" || !values.includes(word) && files.has(word.replace(/\/$/, ""))
  );
}
