/**
 * The hooks of a job's clone. Its `core.hooksPath` always leads to them, so that no tool can turn off the guard.
 *
 *   stop a direct push ─▶ the caller's hook ─▶ the clone's own hook ─▶ add the job's token to the message
 */
import fs from "node:fs";
import { join, resolve } from "node:path";
import { spell } from "../../advice/spell.ts";
import { namesIn, readText } from "../../git/files.ts";
import { hasHookFile } from "../../git/transport/file/hook-files.ts";
import { checksSubmits } from "../../landing/setup/init/hook/place.ts";
import { hookScript } from "../../landing/setup/init/hook/script.ts";
import { shellWord } from "../../platform/process/shell-word.ts";
import { addingTrailer } from "../job/ownership.ts";
import type { Source } from "./source.ts";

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

/** Sets `input`, and `own` to the hook that the clone's own settings name. It needs no git, which may be missing. */
const prologue = (gitDir: string, name: string): string =>
  `#!/bin/sh
input=
while IFS= read -r line; do input="$input$line
"; done
folder=${shellWord(join(gitDir, "hooks"))}
while read -r key _ value; do
  case $key in [Hh]ooks[Pp]ath) value=\${value#\\"}; folder=\${value%\\"} ;; esac
done <${shellWord(join(gitDir, "config"))}
case $folder in "~/"*) own=$HOME\${folder#?}/${name} ;; *) own=$folder/${name} ;; esac
if [ ! -f "$own" ] || [ ! -x "$own" ] || [ "$own" -ef "$0" ]; then own=; fi
`;

/**
 * A clone that has set itself up as the caller has runs its own copy instead. The shell's statuses 126 and 127 show
 * that the hook needs something from the caller's clone, and say nothing about the job's work.
 */
const callingCallers = (gitDir: string, name: string, path: string, setting: string): string =>
  `if [ -z "$own" ] || [ "$folder" != ${shellWord(setting)} ]; then
  printf %s "$input" | ${shellWord(path)} "$@"
  status=$?
  case $status in
    0) ;;
    126 | 127)
      echo "${name} $status" >>${shellWord(join(gitDir, UNAPPLIED_FILE))} || exit
      echo "agentq: ${unapplied(name, "$status")}" >&2 ;;
    *) exit $status ;;
  esac
fi
`;

const CALLING_OWN = `[ -z "$own" ] || printf %s "$input" | "$own" "$@" || exit\n`;

/**
 * Returns the folder of the hooks.
 * @param branches those that the agent must not push to
 */
export function writeHooks(
  gitDir: string,
  source: Source,
  branches: readonly string[],
  token: string,
): string {
  const directory = join(gitDir, "agentq-hooks");
  const callers = callersHooks(source);
  const setting = source.config.get("core.hooksPath") ?? "";
  const submit = spell("submit", { message: "MSG" });
  const guards = branches.map((branch) =>
    `printf %s "$input" | (\n${hookScript({ remote: "origin", branch, submit })}) || exit\n`
  );
  fs.mkdirSync(directory, { recursive: true });
  for (const name of new Set([...EVENTS, ...callers.keys()])) {
    const path = callers.get(name);
    const parts = [
      prologue(gitDir, name),
      ...name === "pre-push" ? guards : [],
      ...path === undefined ? [] : [callingCallers(gitDir, name, path, setting)],
      CALLING_OWN,
      ...name === "prepare-commit-msg" ? [addingTrailer(token)] : [],
    ];
    fs.writeFileSync(join(directory, name), parts.join(""), { mode: 0o755 });
  }
  return directory;
}
