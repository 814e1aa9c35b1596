/** The exact forms in which `init` of 0.3 to 0.15 installed packages. Earlier releases wrote no `setup`. */
import type { BranchConfig } from "./branch-config.ts";
import { comparedEntries } from "./compared.ts";
import { inWholeRun } from "./whole-run.ts";

const WORD = String.raw`(?:[\w./:=,@+-]+|(?:'[^']*'|\\')+)`;
const LIST = "(?:tests?|testing|dev)";
const REQUIREMENTS = String
  .raw`(?:requirements(?:[-_/](?:dev|test))?|(?:dev-|test-|tests?/)requirements)\.txt`;
const PIP = String.raw` && \.venv/bin/pip install -q`;
const PRISMA = "(?:npx|pnpm exec|yarn run) prisma generate";
const MVN = String.raw`(?:mvn|\./mvnw) -B(?: (?:-(?:[sfP]|pl|-[a-z-]+) ${WORD}|(?='?-)${WORD}))*?`;
const MAVEN = String.raw`${MVN} test-compile(?: && ${MVN} -q --fail-never(?: [\w:]+)+ ` +
  String.raw`'-Dtest=\*#fetchOnly' -Dsurefire\.failIfNoSpecifiedTests=false -DskipITs)?`;

const exporting = (form: string): string => String.raw`${form}|\(export(?: ${WORD})+ && ${form}\)`;

const FORMS: Readonly<Record<string, string>> = {
  Python: [
    `uv sync --locked(?: --all-packages)?(?: --extra ${LIST})?(?: --group ${LIST})?`,
    String
      .raw`(?:rm -rf \.venv && env -u VIRTUAL_ENV -u CONDA_PREFIX POETRY_VIRTUALENVS_CREATE=true ` +
    `POETRY_VIRTUALENVS_IN_PROJECT=true )?poetry install(?: --extras ${LIST})?`,
    String.raw`python3 -m venv --clear \.venv(?:${PIP} 'pip>=25\.1')?${PIP} (?:pytest|django)` +
    String.raw`(?: -r ${REQUIREMENTS})*(?: -e \.| -e '\.\[${LIST}\]')?(?: --group ${LIST})?`,
  ].join("|"),
  JavaScript:
    "(?:npm (?:ci|install --no-package-lock)(?: --no-audit --no-fund)?(?: --include=dev)?|" +
    `(?:(?:env -u NODE_ENV )?(?:pnpm|yarn)|(?:rm -rf --(?: ${WORD})+ && )?bun) install(?: --frozen-lockfile| --immutable)?)` +
    String.raw`(?: && (?:${PRISMA}|\(cd ${WORD} && ${PRISMA}\)))*`,
  Go: exporting("go mod download"),
  Maven: exporting(MAVEN),
  // These need no repair, but may stand beside one that does.
  ".NET": exporting(`dotnet restore ${WORD}(?: && dotnet restore ${WORD})*`),
  Rust: "cargo fetch --locked",
  Deno: "deno install",
  Ruby: "bundle install",
  git:
    "git submodule update --init --recursive|git lfs install --local --skip-repo && git lfs pull",
};

export interface ReleasedInstall {
  readonly ecosystem: string;
  /** The command that enters the package's folder, with its `&&`. Empty for the top folder. */
  readonly cd: string;
  readonly run: string;
}

/** The parts of a setup's command. Null if any is in another form. */
export function releasedInstalls(command: string): ReleasedInstall[] | null {
  for (const [ecosystem, form] of Object.entries(FORMS)) {
    const found = RegExp(String.raw`^(?:(${form})|\((cd ${WORD} && )(${form})\))(?: && (.+))?$`)
      .exec(command);
    if (found === null) continue;
    const [, atTop, cd = "", inFolder, rest] = found;
    const others = rest === undefined ? [] : releasedInstalls(rest);
    return others && [{ ecosystem, cd, run: atTop ?? inFolder! }, ...others];
  }
  return null;
}

const SCRIPT = "(?:preinstall|postinstall|prepublish|prepare)";
const RUN_SCRIPT = String.raw`(?:(?:npm|pnpm|bun) run --if-present ${SCRIPT}|` +
  String.raw`\(! grep -q '"${SCRIPT}" \*:' package\.json \|\| yarn run ${SCRIPT}\))`;

const literal = (text: string): string => text.replace(/[^\w ]/g, "\\$&");

/** Removes what 0.15 repeated of an install at the start of a check. Empty if the check does nothing else. */
export function withoutRepeats(command: string, { setup }: Pick<BranchConfig, "setup">): string {
  for (const { ecosystem, cd, run } of setup?.cleanAfter && releasedInstalls(setup.run) || []) {
    const scripts = ecosystem === "JavaScript" ? `|${RUN_SCRIPT}(?: && ${RUN_SCRIPT})*` : "";
    const [enter, steps] = [literal(cd), `(?:${literal(run)}${scripts})`];
    const next = String.raw`(?: && | \|\| exit; )`;
    command = command.replace(
      RegExp(String.raw`^${enter}${steps}$|^\(${enter}${steps}\)${next}`),
      "",
    )
      .replace(RegExp(`^(${enter})${steps}${next}`), "$1");
  }
  return command;
}

/** `init` always wrote one of these. People write commands such as `npm ci` by hand too, with other inputs. */
const RELEASED_INPUT = /(^|\/)(\.npmrc|setup\.cfg|go\.sum|\.mvn|packages\.lock\.json)$/;

/**
 * Whether a ticket replaces such an install, and keeps all that is checked. The old install may fail on every commit,
 * so the checks must use the new one. The ticket gains no power by that, because the old install runs its code too.
 */
export function replacesInstall(config: BranchConfig, proposed: BranchConfig): boolean {
  const hasReleasedInputs = config.setup?.inputs.some((input) => RELEASED_INPUT.test(input));
  const installs = hasReleasedInputs && releasedInstalls(config.setup!.run);
  if (!installs || !proposed.setup) return false;
  const differs = (part: (one: BranchConfig) => unknown): boolean =>
    JSON.stringify(part(config)) !== JSON.stringify(part(proposed));
  const missing = config.verify.filter((command) => !proposed.verify.includes(command));
  // The same upgrade may move the uses of `$AGENTQ_FAILED` into a `rerun`.
  const keepsChecks = missing.map((command) => withoutRepeats(command, config))
    .every((rest) =>
      ["", ...proposed.verify].some((kept) => [rest, inWholeRun(rest)].includes(kept))
    );
  if (!keepsChecks || differs(({ sandbox }) => sandbox) || differs(comparedEntries)) return false;
  if (installs.some(({ ecosystem }) => /^(Python|JavaScript|Maven|\.NET)$/.test(ecosystem))) {
    return missing.length > 0 || differs(({ setup }) => [setup!.run, setup!.cleanAfter]);
  }
  // These run none of the ticket's code, so nothing new may run ahead of the checks.
  const strict = proposed.setup.run.replaceAll("(go mod download || true)", "go mod download");
  return strict !== proposed.setup.run && strict === config.setup!.run &&
    !differs(({ verify }) => verify);
}
