/**
 * The hooks of a job's clone. There are two sets, because any tool may replace those that git runs.
 *
 *   .git/hooks/          for the agent:  the caller's hook ─▶ add the job's token to the message
 *   .git/agentq-hooks/   for `run`:      the caller's hook ─▶ the clone's own hook ─▶ add the token
 */
import fs from "node:fs";
import { join, resolve } from "node:path";
import { namesIn, readText } from "../../git/files.ts";
import { hasHookFile } from "../../git/transport/file/hook-files.ts";
import { checksSubmits } from "../../landing/setup/init/hook/place.ts";
import { findShell } from "../../platform/process/shell.ts";
import { shellWord } from "../../platform/process/shell-word.ts";
import { addingTrailers, type Stamped } from "../base/ownership.ts";
import type { Source } from "../base/source.ts";

/** The events for which a project's setup may install a hook while the job runs. */
const EVENTS = [
  ...["pre-commit", "prepare-commit-msg", "commit-msg", "post-commit", "pre-push"],
  ...["pre-merge-commit", "post-merge", "pre-rebase", "post-rewrite", "post-checkout"],
  ...["applypatch-msg", "pre-applypatch", "post-applypatch"],
];

/** Each line has the name and the exit status of a caller's hook that could not run. */
const UNAPPLIED_FILE = "agentq-unapplied-hooks";

const unapplied = (name: string, status: string): string =>
  `the ${name} hook is not applied, because it calls a program that the job's clone lacks or cannot start (status ${status})`;

/** Returns a warning for each hook that could not run since the last call. */
export function takeHookWarnings(clone: string): string[] {
  const file = join(clone, ".git", UNAPPLIED_FILE);
  const lines = new Set(readText(file)?.match(/^[a-z\d-]+ \d+$/gm));
  if (lines.size > 0) fs.rmSync(file, { force: true });
  return [...lines].map((line) => unapplied(...line.split(" ") as [string, string]));
}

/** The hooks run where they are, because many load files that lie beside them. */
function callersHooks({ caller, config }: Source): Map<string, string> {
  const setting = config.getPath("core.hooksPath") ?? (caller && join(caller.commonDir, "hooks"));
  if (setting === null) return new Map();
  const hooksDir = resolve(caller?.workTree ?? caller?.gitDir ?? ".", setting);
  const names = namesIn(hooksDir).filter((name) =>
    /^[a-z\d]+(-[a-z\d]+)+$/.test(name) && hasHookFile({ gitDir: hooksDir, hooksDir }, name)
  );
  const isIdle = (name: string): boolean =>
    name === "pre-push" && caller !== null && !checksSubmits(caller);
  return new Map(names.filter((name) => !isIdle(name)).map((name) => [name, join(hooksDir, name)]));
}

/** Sets `own` to the hook that the clone's own settings name. It needs no git, which may be missing. */
const findingOwn = (gitDir: string, name: string): string =>
  `folder=${shellWord(join(gitDir, "hooks"))}
while read -r key _ value; do
  case $key in [Hh]ooks[Pp]ath) value=\${value#\\"}; folder=\${value%\\"} ;; esac
done <${shellWord(join(gitDir, "config"))}
case $folder in "~/"*) own=$HOME\${folder#?}/${name} ;; *) own=$folder/${name} ;; esac
if [ ! -f "$own" ] || [ ! -x "$own" ]; then own=; fi
`;

/**
 * The shell's statuses 126 and 127 show that the hook needs something from the caller's clone, and say nothing about
 * the job's work. pre-commit calls a hook that it has replaced, and fails if its variable then reaches another pre-commit.
 */
const callingCallers = (gitDir: string, name: string, path: string): string =>
  `unset PRE_COMMIT_RUNNING_LEGACY
printf %s "$input" | ${shellWord(path)} "$@"
status=$?
case $status in
  0) ;;
  126 | 127)
    echo "${name} $status" >>${shellWord(join(gitDir, UNAPPLIED_FILE))} || exit
    echo "agentq: ${unapplied(name, "$status")}" >&2 ;;
  *) exit $status ;;
esac
`;

const CALLING_OWN = `[ -z "$own" ] || printf %s "$input" | "$own" "$@" || exit\n`;

/** One of these hooks may lead to another, which then does nothing. Lines that a tool appends still run. */
function writeHook(gitDir: string, folder: string, name: string, body: string): void {
  const call = shellWord(`${name} ${gitDir}`);
  const script = `#!${findShell() ?? "/bin/sh"}
[ "$AGENTQ_JOB_HOOK" = ${call} ] || (
export AGENTQ_JOB_HOOK=${call}
input=
while IFS= read -r line; do input="$input$line
"; done
${body}) || exit
`;
  fs.mkdirSync(folder, { recursive: true });
  fs.writeFileSync(join(folder, name), script, { mode: 0o755 });
}

/** The folder of the hooks for the calls that `run` makes itself. */
export const hooksOfRun = (gitDir: string): string => join(gitDir, "agentq-hooks");

export function writeHooks(gitDir: string, source: Source, job: Stamped): void {
  const callers = callersHooks(source);
  const setting = shellWord(source.config.get("core.hooksPath") ?? "");
  for (const name of new Set([...EVENTS, ...callers.keys()])) {
    const path = callers.get(name);
    const calling = path === undefined ? "" : callingCallers(gitDir, name, path);
    const stamping = name === "prepare-commit-msg" ? addingTrailers(job) : "";
    if (calling || stamping) writeHook(gitDir, join(gitDir, "hooks"), name, calling + stamping);
    // A clone that has set itself up as the caller has runs its own copy instead.
    const unlessOwnCopy = calling &&
      `if [ -z "$own" ] || [ "$folder" != ${setting} ]; then\n${calling}fi\n`;
    const parts = [findingOwn(gitDir, name), unlessOwnCopy, CALLING_OWN, stamping];
    writeHook(gitDir, hooksOfRun(gitDir), name, parts.join(""));
  }
}
