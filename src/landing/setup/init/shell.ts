/** Lists the simple commands of a script, and runs nothing. It needs only tokens, so it also reads the syntax of bash. */
import { posix } from "node:path";
import { readTokens } from "../../checks/runs/shell-syntax.ts";
import { inWholeRun } from "./probes/spelling.ts";

export interface ShellCommand {
  /** As the script has it, without keywords. */
  readonly text: string;
  /** Without quotes, leading assignments and redirections. */
  readonly words: readonly string[];
  /** The words that the shell fills in, because of a variable or a pattern. */
  readonly expanded: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** From the top of the project, which is "". */
  readonly folder: string;
  /** A block is a condition, a loop or a function. */
  readonly within: "block" | "substitution" | null;
  /** The operator that follows. It is ";" for a line break, and "" at the end of a script or a branch. */
  next: string;
}

const SUBSTITUTION = /\$\(((?:[^()]|\([^()]*\))*)\)|`([^`]*)`/g;
const OPERATOR = /^(&&?|\|\|?|[;\n()])$/;
const KEYWORD = /^(if|then|elif|else|fi|while|until|do|done|esac|[{}])$/;
const REDIRECTION = /^[\d&]?[<>]/;
const ASSIGNMENT = /^[A-Za-z_]\w*=/;

const unquote = (token: string): string => token.replace(/"([^"]*)"|'([^']*)'/g, "$1$2");

function isExpanded(token: string): boolean {
  const bare = token.replace(/"([^"]*)"|'[^']*'/g, (_, text = "") => text.replace(/[^$`\\]/g, ""));
  // A pattern that begins with a flag matches no file, so the shell passes it on.
  const isPattern = /[*?]/.test(bare) && !token.startsWith("--");
  return token.includes("${{") || isPattern || /[$`\\{~"']/.test(bare);
}

export const resolve = (folder: string, path: string): string =>
  posix.join(path.startsWith("/") ? "" : folder, path).replace(/^\.\/?$|\/$/, "");

/** A redirection and its target are one token. So is a script that cannot be read. */
function tokensOf(script: string): string[] {
  const tokens = readTokens(script);
  if (tokens === null) return [script.trim()];
  const joined: string[] = [];
  for (const [index, { text, end }] of tokens.entries()) {
    const before = tokens[index - 1];
    if (before && REDIRECTION.test(before.text) && !OPERATOR.test(text)) {
      joined[joined.length - 1] += script.slice(before.end, end);
    } else joined.push(text === ";;" ? ";" : text);
  }
  return joined;
}

/** Reads a check as a whole run executes it. */
export function readCommands(script: string, start = ""): ShellCommand[] {
  const all = tokensOf(inWholeRun(script).replaceAll("\r\n", "\n").replaceAll("\\\n", " "));
  while (/^[;\n]$/.test(all.at(-1) ?? "")) all.pop();
  const commands: ShellCommand[] = [];
  const subshells: { folder: string; env: ShellCommand["env"] }[] = [];
  let shell = { folder: resolve("", start), env: {} };
  let depth = 0;
  let tokens: string[] = [];
  for (const token of [...all, ""]) {
    const isKeyword = tokens.length === 0 && KEYWORD.test(token);
    if (tokens.length === 0 && /^(if|while|until|for|case|\{)$/.test(token)) depth++;
    if (isKeyword && /^(fi|done|esac|\})$/.test(token)) depth--;
    if (token !== "" && !isKeyword && !OPERATOR.test(token)) {
      tokens.push(token);
      continue;
    }
    if (tokens.length > 0) {
      const command = simpleCommand(tokens, shell, depth > 0 ? "block" : null);
      const [program, operand = "."] = command.words;
      commands.push(...substitutionsIn(tokens, shell.folder), ...withOperands(command));
      if (program === "cd") shell = { ...shell, folder: resolve(shell.folder, operand) };
      if (tokens[0] === "export") shell = { ...shell, env: command.env };
      tokens = [];
    }
    if (token === "(") subshells.push(shell);
    if (token === ")") shell = subshells.pop() ?? shell;
    const last = commands.at(-1);
    if (last?.next === ";" && /^(then|elif|else|fi|do|[)}])$/.test(token)) last.next = "";
    if (last?.next === "" && /^[&|;\n]/.test(token)) last.next = token.replace("\n", ";");
  }
  return commands;
}

function simpleCommand(
  tokens: readonly string[],
  shell: Pick<ShellCommand, "folder" | "env">,
  within: ShellCommand["within"],
): ShellCommand {
  const own = tokens.filter((token) => !REDIRECTION.test(token));
  const all = own.map(unquote);
  const hasNoProgram = /^(export|for|case)$/.test(all[0] ?? "");
  const first = hasNoProgram ? -1 : all.findIndex((word) => !ASSIGNMENT.test(word));
  const assigned = (first < 0 ? all : all.slice(0, first)).filter((word) => ASSIGNMENT.test(word))
    .map((word) => word.split(/=(.*)/s, 2));
  return {
    text: tokens.join(" "),
    ...withoutFolderFlag(first < 0 ? [] : all.slice(first), shell.folder),
    expanded: own.filter(isExpanded).map(unquote),
    env: { ...shell.env, ...Object.fromEntries(assigned) },
    within,
    next: "",
  };
}

function substitutionsIn(tokens: readonly string[], folder: string): ShellCommand[] {
  return tokens.filter(isExpanded).flatMap((token) => [...token.matchAll(SUBSTITUTION)])
    .flatMap(([, modern, old]) => readCommands(modern ?? old!, folder))
    .map((command) => ({ ...command, within: "substitution" }));
}

/** The operands of `concurrently` are commands. The value of an option has no space or slash. */
function withOperands(command: ShellCommand): ShellCommand[] {
  const at = command.words.slice(0, 3).indexOf("concurrently");
  if (at < 0) return [command];
  return command.words.slice(at + 1).filter((word) => /[ /]|^(npm|pnpm|yarn|bun):/.test(word))
    .flatMap((word) => readCommands(word.replace(/^(\w+):/, "$1 run "), command.folder));
}

/** Turns `npm --prefix web test` into `npm test` in the folder `web`. */
function withoutFolderFlag(
  words: readonly string[],
  folder: string,
): Pick<ShellCommand, "words" | "folder"> {
  const at = words.findIndex((word) => /^(--prefix|-C|--dir|--directory|--cwd)(=|$)/.test(word));
  if (at < 0 || !/^(npm|pnpm|yarn|bun|make|uv|poetry|go)$/.test(words[0]!)) {
    return { words, folder };
  }
  const attached = words[at]!.split("=")[1];
  return {
    words: words.toSpliced(at, attached === undefined ? 2 : 1),
    folder: resolve(folder, attached ?? words[at + 1] ?? ""),
  };
}
