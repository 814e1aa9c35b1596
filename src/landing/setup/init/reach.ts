/** Follows a command into the tasks, package scripts and shell scripts that it calls. */
import { posix } from "node:path";
import { denoManifest, manifestsIn } from "./ecosystems/manifest.ts";
import { recipesOf } from "./ecosystems/recipes.ts";
import { isHarmless, isKnownTool, isWrapper } from "./kinds.ts";
import { joinPath, type Project, subfolder } from "./project.ts";
import { readCommands, resolve, type ShellCommand } from "./shell.ts";

export interface Call {
  /** Of the tasks, or of the script without its folder and extension. */
  readonly names: readonly string[];
  readonly bodies: readonly { readonly script: string; readonly folder: string }[];
  /** False if it may run only some of `bodies`, or something else as well. */
  readonly isExact: boolean;
  /** It appends its operands to a script's last command. A recipe or a shell script may use them anywhere. */
  readonly appends?: boolean;
}

export interface Reached extends ShellCommand {
  /** It does nothing but run other commands of the list. */
  readonly isCall: boolean;
  /** It runs every time, and its failure counts. */
  readonly isCertain: boolean;
  /** The list has commands that it runs, though perhaps not all. */
  readonly isFollowed: boolean;
  /** It, or a call that leads to it, is inside a condition, a loop or a function. */
  readonly isConditional: boolean;
  /** The words that its callers may hand on to it. */
  readonly passed: readonly string[];
}

interface Body extends Pick<Reached, "folder" | "isCertain" | "isConditional" | "passed"> {
  readonly script: string;
  readonly appends: boolean;
}

/** Beyond these, a call counts as a program that `init` does not know. */
const MAX_COMMANDS = 5000;
const MAX_SCRIPT_LENGTH = 256 * 1024;

/** The commands of a script, and all that they may run. */
export function reach(project: Project, script: string, folder = ""): Reached[] {
  const reached: Reached[] = [];
  const start: Body = {
    script,
    folder,
    isCertain: true,
    isConditional: false,
    passed: [],
    appends: false,
  };
  const pending = new Map([[`${folder}\n${script}`, start]]);
  for (const body of pending.values()) {
    readCommands(body.script, body.folder).forEach((command, index, all) => {
      const isCertain = body.isCertain && command.within === null &&
        !/\|/.test(command.next + all[index - 1]?.next);
      const call = reached.length < MAX_COMMANDS ? callOf(project, command) : null;
      const isConditional = body.isConditional || isInBlock(all, index);
      const passed = body.appends && index < all.length - 1 ? [] : body.passed;
      reached.push({
        ...command,
        isCall: call?.isExact ?? false,
        isCertain,
        isFollowed: call !== null,
        isConditional,
        passed,
      });
      for (const next of call?.bodies ?? []) {
        const key = `${next.folder}\n${next.script}`;
        if (pending.has(key)) continue;
        pending.set(key, {
          ...next,
          isCertain: isCertain && call!.isExact,
          isConditional,
          passed: handedOn([...command.words, ...passed]),
          appends: call!.appends ?? false,
        });
      }
    });
  }
  return reached;
}

/** A substitution is listed before its command. The head of a loop always runs. */
function isInBlock(commands: readonly ShellCommand[], index: number): boolean {
  while (commands[index]?.within === "substitution") index++;
  return commands[index]?.within === "block" && !commands[index]!.text.startsWith("for ");
}

/** npm keeps the flags before `--` for itself. */
function handedOn(words: readonly string[]): string[] {
  if (words[0] !== "npm") return words.slice(1);
  return words.includes("--") ? words.slice(words.indexOf("--") + 1) : [];
}

/** What {@link reach} finds, as one script without messages and file handling. */
export const reachedText = (project: Project, script: string, folder = ""): string =>
  reach(project, script, folder).filter(({ words }) => !isHarmless(words)).map(({ text }) => text)
    .join("\n");

/** The first command that the script reaches and that is not a known tool. */
export const firstUnknown = (project: Project, script: string, folder = ""): Reached | undefined =>
  reach(project, script, folder).find(({ isCall, words }) => !isCall && !isKnownTool(words));

/** The same for every spelling of one call, such as `npm test` and `npm run test`. */
export const identityOf = ({ folder, words }: ShellCommand): string =>
  `${folder}\n${words.join(" ").replace(/^(npm|pnpm|yarn)( run)? /, "npm ")}`;

export function callOf(
  project: Project,
  { words, folder }: Pick<ShellCommand, "words" | "folder">,
): Call | null {
  if (isHarmless(words)) return null;
  for (const [index, word] of words.slice(0, 10).entries()) {
    const rest = words.slice(index + 1);
    const call = /^(make|just|task)$/.test(word)
      ? recipeCall(project, folder, word, rest)
      : packageCall(project, folder, word, rest) ?? scriptCall(project, folder, word, rest);
    if (call) return { ...call, isExact: call.isExact && words.slice(0, index).every(isWrapper) };
  }
  return null;
}

function recipeCall(
  project: Project,
  folder: string,
  program: string,
  rest: readonly string[],
): Call | null {
  const files = subfolder(project, folder);
  const recipes = recipesOf(files, program);
  const named = rest.filter((word) => !/^-|=|^\d+$/.test(word));
  const first = program === "task" ? ["default"] : [...recipes.keys()].slice(0, 1);
  const names = named.length > 0 ? named : first;
  const isFile = (name: string) => files.has(name) || name.endsWith(".o");
  const script = names.length > 1
    ? names.map((name) => `${program} ${name}`).join("\n")
    : recipes.get(names[0] ?? "") ?? (names.some(isFile) ? "" : null);
  const isExact = !rest.some((word) => /^(-f|--(make|just|task)?file)/.test(word));
  return script === null ? null : { names, bodies: [{ script, folder }], isExact };
}

const RUNS_ONE_SCRIPT = /^(npm (?!ci|i |install)|pnpm|yarn|bun (?!test)|nr|node --run|deno task)/;
const RUNS_SEVERAL = /^(run-[sp]|npm-run-all|turbo|nx|lerna)$/;
const SELECTS_MEMBER = /^(--filter|-F|--workspace|workspace)$/;
const IN_MEMBERS = /^(turbo|nx|lerna|(--)?workspaces?|--filter|--recursive|-(r|F|w|ws))(=|$)/;

function packageCall(
  project: Project,
  folder: string,
  program: string,
  rest: readonly string[],
): Call | null {
  const isSeveral = RUNS_SEVERAL.test(program);
  const isManager = /^[a-z]{2,4}$/.test(program) && RUNS_ONE_SCRIPT.test(`${program} ${rest[0]} `);
  if (!isSeveral && !isManager) return null;
  const operands = rest.filter((_, index) => !SELECTS_MEMBER.test(rest[index - 1] ?? ""))
    .flatMap((word) => word.replace(/^--targets?=/, "").split(","))
    .filter((word) => !/^(-.*|run(-script|-many)?|task|workspaces?|foreach)$/.test(word));
  const names = isSeveral ? operands : operands.slice(0, 1);
  const isInMembers = [program, ...rest].some((word) => IN_MEMBERS.test(word));
  const manifests = program === "deno"
    ? new Map([["", { scripts: denoManifest(subfolder(project, folder))?.tasks ?? {} }]])
    : manifestsIn(project, folder, isInMembers);
  // A call into the members skips a top script that is such a call itself. `pnpm -w` asks for the top script.
  const skipsTop = isInMembers && !(program === "pnpm" && rest.includes("-w"));
  const callsMembers = (script: string) => script.split(" ").some((word) => IN_MEMBERS.test(word));
  const bodies = [...manifests].flatMap(([below, { scripts }]) =>
    names.flatMap((name) =>
      name.endsWith("*")
        ? Object.keys(scripts).filter((key) => key.startsWith(name.replace(/\*+$/, "")))
        : [name].filter((key) => Object.hasOwn(scripts, key))
    ).filter((name) => !(skipsTop && below === "" && callsMembers(scripts[name]!)))
      .flatMap((name) => [`pre${name}`, name, `post${name}`])
      .filter((name) => Object.hasOwn(scripts, name))
      .map((name) => ({ script: scripts[name]!, folder: joinPath(folder, below) }))
  );
  return bodies.length === 0 ? null : { names, bodies, isExact: !isInMembers, appends: true };
}

function scriptCall(
  { read }: Project,
  folder: string,
  word: string,
  [flag, operand = ""]: readonly string[],
): Call | null {
  if (/^(ba)?sh$/.test(word) && /^-\w*c$/.test(flag ?? "")) {
    return { names: [], bodies: [{ script: operand, folder }], isExact: true };
  }
  const script = /\/|\.(ba)?sh$/.test(word) ? read(resolve(folder, word)) : "";
  const isShell = script.startsWith("#!")
    ? /^.*sh\b/.test(script)
    : /\.(ba)?sh$|\bscripts?\/[\w-]+$/.test(word);
  if (!isShell || script === "" || script.length > MAX_SCRIPT_LENGTH) return null;
  const names = [posix.basename(word).replace(/\.(ba)?sh$/, "")];
  return { names, bodies: [{ script, folder }], isExact: true };
}
