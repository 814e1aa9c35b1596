/** Splits the shell script of a CI step into simple commands. It recognises only what has one meaning everywhere. */
import { posix } from "node:path";

export interface ShellCommand {
  /** As the script has it. */
  readonly text: string;
  /** Without quotes and leading assignments. */
  readonly words: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** From the top of the project, which is "". */
  readonly folder: string;
  /** False if the words do not tell all, because of a variable, a pipe, a pattern or a condition. */
  readonly isLiteral: boolean;
}

const TOKEN = /#.*|\n|&&|;|(?:\$\{\{.*?\}\}|"(?:\\.|[^"\\])*"|'[^']*'|\\.|&(?!&)|[^\s"'\\;&])+|\S/g;
const COMPOUND = /^\s*(if|for|while|until|case|function)\s|\(\)\s*\{|<<|^\s*set \+e/m;
const ASSIGNMENT = /^[A-Za-z_]\w*=/;

const unquote = (token: string): string => token.replace(/"([^"]*)"|'([^']*)'/g, "$1$2");

function isLiteral(token: string): boolean {
  const expanded = token.replace(
    /"([^"]*)"|'[^']*'/g,
    (_, inner = "") => inner.replace(/[^$`\\]/g, ""),
  );
  // A pattern that begins with a flag matches no file, so the shell passes it on.
  const isPattern = /[*?]/.test(expanded) && !token.startsWith("--");
  return !token.includes("${{") && !isPattern && !/[$`\\|&<>(){~"']/.test(expanded);
}

const resolve = (folder: string, path: string): string =>
  posix.join(path.startsWith("/") ? "" : folder, path).replace(/^\.\/?$|\/$/, "");

export function splitScript(script: string, start: string): ShellCommand[] {
  const lines: string[][] = [[]];
  for (const token of script.replace(/\\\n/g, " ").match(TOKEN) ?? []) {
    if (/^(\n|&&|;)$/.test(token)) lines.push([]);
    else if (!token.startsWith("#")) lines.at(-1)!.push(token);
  }
  let folder = resolve("", start);
  if (COMPOUND.test(script)) {
    const text = `${script.trim().split("\n")[0]} …`;
    return [{ text, words: [], env: {}, folder, isLiteral: false }];
  }
  const exported: Record<string, string> = {};
  return lines.filter((tokens) => tokens.length > 0).flatMap((tokens) => {
    const all = tokens.map(unquote);
    const isExport = all[0] === "export";
    const first = isExport ? -1 : all.findIndex((word) => !ASSIGNMENT.test(word));
    const words = first < 0 ? [] : all.slice(first);
    const assigned = Object.fromEntries(
      all.slice(0, all.length - words.length).filter((word) => ASSIGNMENT.test(word))
        .map((word) => [word.slice(0, word.indexOf("=")), word.slice(word.indexOf("=") + 1)]),
    );
    if (words.length === 0) {
      if (isExport) Object.assign(exported, assigned);
      return [];
    }
    if (words[0] === "cd" && words.length === 2) {
      folder = resolve(folder, words[1]!);
      return [];
    }
    if (words.slice(0, 3).includes("concurrently")) {
      // Its operands are commands. The value of an option has no space or slash.
      const operands = words.slice(words.indexOf("concurrently") + 1);
      return operands.filter((word) => /[ /]|^(npm|pnpm|yarn|bun):/.test(word)).flatMap((word) =>
        splitScript(word, folder)
      );
    }
    const command = {
      text: tokens.join(" "),
      env: { ...exported, ...assigned },
      isLiteral: tokens.every(isLiteral),
    };
    return [{ ...command, ...withoutFolderFlag(words, folder) }];
  });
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
