/** The hooks of a job's clone. They call the caller's hooks, stop direct pushes, and add the job's token to each commit. */
import fs from "node:fs";
import { join, resolve } from "node:path";
import { spell } from "../advice/spell.ts";
import { namesIn } from "../git/files.ts";
import { hasHookFile } from "../git/transport/file/hook-files.ts";
import { checksSubmits } from "../landing/setup/init/hook/place.ts";
import { hookScript, includedScript } from "../landing/setup/init/hook/script.ts";
import { shellWord } from "../platform/process/shell-word.ts";
import { trailerOf } from "./ownership.ts";
import type { Source } from "./source.ts";

/** The hooks run where they are, because many load files that lie beside them. */
function callersHooks({ caller, config }: Source): Map<string, string> {
  const setting = config.getPath("core.hooksPath") ?? (caller && join(caller.commonDir, "hooks"));
  if (setting === null) return new Map();
  const hooksDir = resolve(caller?.workTree ?? caller?.gitDir ?? ".", setting);
  const names = namesIn(hooksDir).filter((name) =>
    /^[a-z\d]+(-[a-z\d]+)+$/.test(name) && hasHookFile({ gitDir: hooksDir, hooksDir }, name)
  );
  return new Map(names.map((name) => [name, `${shellWord(join(hooksDir, name))} "$@"`]));
}

/** The trailer joins a last paragraph that credits people, because hosts read only that one. */
const addingTrailer = (trailer: string): string =>
  `message=$(cat "$1")
gap='

'
case $2:$message in :* | *: | *"${trailer}"*) exit 0 ;; esac
case $message in *"$gap"*)
  case \${message##*"$gap"} in *-[Bb]y:\\ *) gap=\${gap#?} ;; esac
esac
printf '%s\\n' "$message\${gap}${trailer}" >"$1"
`;

export function writeHooks(directory: string, source: Source, branch: string, token: string): void {
  const calls = callersHooks(source);
  const scripts = new Map([...calls].map(([name, call]) => [name, `#!/bin/sh\nexec ${call}\n`]));
  const target = { remote: "origin", branch, submit: spell("submit", { message: "MSG" }) };
  const push = source.caller === null || checksSubmits(source.caller)
    ? calls.get("pre-push")
    : null;
  scripts.set("pre-push", push ? `${includedScript(target)}exec ${push}\n` : hookScript(target));
  const prepare = calls.get("prepare-commit-msg");
  scripts.set(
    "prepare-commit-msg",
    `#!/bin/sh\n${prepare ? `${prepare} || exit\n` : ""}${addingTrailer(trailerOf(token))}`,
  );
  fs.mkdirSync(directory, { recursive: true });
  for (const [name, script] of scripts) {
    fs.writeFileSync(join(directory, name), script, { mode: 0o755 });
  }
}
