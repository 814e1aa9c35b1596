/** Turns checks that ask for `$AGENTQ_FAILED` themselves into a plain `run` and a `rerun`. */
import { passesFailedFiles, takesFailedFiles } from "../../../checks/runs/failed-files.ts";
import { FAILED_FILES } from "../probes/spelling.ts";

export interface Respelled {
  readonly run: string;
  readonly rerun?: string;
}

const GUARD =
  /(?<=^\(?|&& \(?)if \[ -z "\$AGENTQ_FAILED" \]; then ([^;]+)(?:; else ([^;]+))?; fi(?=$|\)| &&)/g;
const DEFAULT = /\$\{AGENTQ_FAILED:-([^{}]*)\}/g;
const ALTERNATIVE = / \$\{AGENTQ_FAILED:\+([^{}]*)\}/g;
/** A `--` that other operands follow must stay. */
const OPERAND = / -- \$AGENTQ_FAILED(?=$|\)| &&)| \$AGENTQ_FAILED(?=$|[ )])/g;
const QUOTED = /\\.|'[^']*'|"(?:\\.|[^"\\])*"/g;
/** Stands where a probe skips a command. */
const SKIPPED = "\0";

/** Only in a list with nothing but `&&` does a command mean the same without its condition. */
function isPlainList(script: string): boolean {
  const parts = script.replace(QUOTED, "_").split("&&");
  return parts.every((part) => !/[;|&#\n'"]|^ *(exit|exec)\b/.test(part));
}

function inWholeRun(script: string): string {
  return script.replace(GUARD, "$1").replace(DEFAULT, "$1").replace(ALTERNATIVE, "")
    .replace(OPERAND, "");
}

/** Empty if a probe skips all of it. */
function inProbe(script: string): string {
  const parts = script.replace(GUARD, (_guard, _whole, probed = SKIPPED) => probed)
    .replace(DEFAULT, () => FAILED_FILES).replace(ALTERNATIVE, " $1")
    .split(" && ").filter((part) => part !== SKIPPED);
  if (parts.every((part) => /^(cd|\.) /.test(part))) return "";
  return parts.join(" && ").replaceAll(SKIPPED, "true");
}

/** Each check had a shell of its own. */
const isolated = (script: string): string =>
  /(^|&& )(cd|\.|source|export|unset) /.test(script) ? `(${script})` : script;

/** Null if a command is too intricate to be sure that a whole run stays the same. Then none may change, because a probe runs several. */
export function withReruns(commands: readonly string[]): Respelled[] | null {
  const checks: Respelled[] = [];
  for (const [index, command] of commands.entries()) {
    const run = inWholeRun(command);
    const guarded = [...command.matchAll(GUARD)].map(([, body]) => body!);
    if (run.includes("AGENTQ_FAILED")) return null;
    if (run !== command && ![run, ...guarded].every(isPlainList)) return null;
    if (!takesFailedFiles(command)) {
      checks.push({ run });
      continue;
    }
    const earlier = commands.slice(0, index).filter((one) => !passesFailedFiles(one))
      .map(inProbe).filter((one) => one !== "");
    if (!earlier.every(isPlainList)) return null;
    checks.push({ run, rerun: [...earlier.map(isolated), inProbe(command)].join(" && ") });
  }
  return checks;
}
