/**
 * The folders in which an event's tool calls change a task.
 * A look at a worktree or an edit in it does not count, because its other edits may be a colleague's.
 */
import type { Buffer } from "node:buffer";
import { existsSync } from "node:fs";
import { resolve } from "node:path";

type Fields = Readonly<Record<string, unknown>>;

const FOLDER_FIELDS = ["workdir", "working_directory", "cwd", "dir_path"];

const WORKING_COMMANDS = ["submit", "commit", "start", "reopen", "revert"];
const MCP_TOOL = /(?:agentq_+|^MCP:)(\w+)$/;

/** The rest of a longer command is not read. */
const MAX_COMMAND_CHARACTERS = 65_536;
const SHELL_TOKEN = /(?:"(?:\\.|[^"\\])*"|'[^']*'|\\.|[^\s;&|()"'\\])+|[;&|()\n]/gs;
const QUOTED = /"((?:\\.|[^"\\])*)"|'([^']*)'|\\(.)/gs;

/** False if the event's text shows, without being parsed, that {@link activityOf} would find nothing. */
export function mayHaveActivity(bytes: Buffer): boolean {
  const key = '"tool_name":';
  for (let at = bytes.indexOf(key); at >= 0; at = bytes.indexOf(key, at + 1)) {
    const [, name = ""] = bytes.toString("utf8", at + key.length, at + 200).split('"');
    if (MCP_TOOL.test(name)) return true;
  }
  return bytes.includes("agentq ");
}

/** @param base the folder of relative paths */
export function activityOf(event: Fields, base: string): string[] {
  const folders: string[] = [];
  for (const call of Array.isArray(event.tool_calls) ? event.tool_calls : [event]) {
    const name = String(call?.tool_name);
    const input = fieldsOf(call?.tool_input);
    const folder = pathFrom(base, textIn(input, FOLDER_FIELDS));
    const command = textIn(input, ["command"]);
    if (WORKING_COMMANDS.includes(MCP_TOOL.exec(name)?.[1] ?? "")) {
      folders.push(pathFrom(base, textIn(input, ["repo"])));
    } else if (name !== "apply_patch") folders.push(...foldersOfScript(command, folder));
  }
  return folders;
}

/** Cursor passes the input of an MCP tool as text. */
function fieldsOf(input: unknown): Fields {
  try {
    return Object(typeof input === "string" ? JSON.parse(input) : input);
  } catch {
    return {};
  }
}

const textIn = (input: Fields, names: readonly string[]): string =>
  names.map((name) => input[name]).find((value): value is string =>
    typeof value === "string" && value !== ""
  ) ?? "";

const pathFrom = (folder: string, path: string): string =>
  resolve(folder, path.replace(/^(~|\$HOME)(?=\/|$)/, () => process.env.HOME ?? "~"));

/**
 * Follows `cd` and `--repo`, and expands no variable other than `HOME`.
 * @param start Claude Code reports the folder in which the script has ended. So a `cd` that leads nowhere from there, or
 *   only upwards, is taken as done.
 */
function foldersOfScript(script: string, start: string): string[] {
  const folders: string[] = [];
  const outerFolders: string[] = [];
  let folder = start;
  let words: string[] = [];
  for (const token of `${script.slice(0, MAX_COMMAND_CHARACTERS)}\n`.match(SHELL_TOKEN)!) {
    if (!";&|()\n".includes(token)) {
      words.push(token.replace(QUOTED, "$1$2$3"));
      continue;
    }
    const target = words[words[1] === "--" ? 2 : 1] ?? "~";
    const isDone = folder === start && /^(\.\.\/?)+$/.test(target);
    if (words[0] === "cd" && !isDone) folder = pathFrom(folder, target);
    const repo = repoOfCommand(words);
    if (repo !== null) folders.push(pathFrom(existsSync(folder) ? folder : start, repo));
    if (token === "(") outerFolders.push(folder);
    if (token === ")") folder = outerFolders.pop() ?? folder;
    words = [];
  }
  return folders;
}

/** The command's `--repo`, or else ".". Null unless it is one of agentq's working commands. */
function repoOfCommand(words: readonly string[]): string | null {
  const program = words.findIndex((word) => /(^|\/)agentq$/.test(word));
  if (program < 0 || words.includes("--help")) return null;
  const args = words.slice(program + 1).flatMap((word) =>
    word.startsWith("--repo=") ? ["--repo", word.slice("--repo=".length)] : word
  );
  const flag = args.indexOf("--repo");
  const [, repo = "."] = flag < 0 ? [] : args.splice(flag, 2);
  return WORKING_COMMANDS.includes(args.find((word) => !word.startsWith("-")) ?? "") ? repo : null;
}
