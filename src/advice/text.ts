/**
 * Text with suggested commands, for a reader whose flags the writer cannot know.
 *
 * The writer records where each command stands, and the reader spells those again. Nothing searches the text, so
 * a commit's subject or a check's output is never taken for a command.
 */
import { type Command, command, commandLine, type Flags, keptBy } from "./command.ts";

export interface PlacedCommand extends Command {
  /** Where it starts in the text, in UTF-16 code units. */
  readonly at: number;
}

export interface Advice {
  /** Its commands have only their own flags. */
  readonly text: string;
  readonly commands: readonly PlacedCommand[];
}

export type Part = string | number | Command | Advice;

/** A template tag: advice`Run ${command("sync")} first.` */
export function advice(literals: TemplateStringsArray, ...parts: readonly Part[]): Advice {
  return joinAdvice(literals.flatMap((literal, index) => [literal, parts[index] ?? ""]));
}

export function joinAdvice(parts: readonly Part[], separator = ""): Advice {
  let text = "";
  const commands: PlacedCommand[] = [];
  for (const [index, part] of parts.map(adviceOf).entries()) {
    if (index > 0) text += separator;
    commands.push(...part.commands.map((one) => ({ ...one, at: text.length + one.at })));
    text += part.text;
  }
  return { text, commands };
}

function adviceOf(part: Part): Advice {
  if (typeof part !== "object") return { text: String(part), commands: [] };
  return "text" in part ? part : { text: commandLine(part), commands: [{ ...part, at: 0 }] };
}

/** Gives each command those of `flags` that it keeps. One that is not where it was recorded is left as text. */
export function keepFlags({ text, commands }: Advice, flags: Flags): Advice {
  const parts: Part[] = [];
  let end = 0;
  for (const one of commands) {
    const written = commandLine(one);
    if (one.at < end || !text.startsWith(written, one.at)) continue;
    const kept = Object.fromEntries(keptBy(one.name).map((name) => [name, flags[name]]));
    parts.push(text.slice(end, one.at), command(one.name, ...one.args, kept, one.flags));
    end = one.at + written.length;
  }
  return joinAdvice([...parts, text.slice(end)]);
}

/** The text, with the reader's flags in its commands. */
export const spellAdvice = (written: Advice, reader: Flags): string =>
  keepFlags(written, reader).text;

/** The text without the lines on which a command is recorded. So a writer keeps facts off those lines. */
export function withoutCommands({ text, commands }: Advice): string {
  let end = 0;
  return text.split("\n").filter((line) => {
    const start = end;
    end += line.length + 1;
    return !commands.some(({ at }) => at >= start && at < end);
  }).join("\n");
}

/** The options of an error that a lander may publish, or of an error code, whose hint suggests commands. */
export function hintOf(
  { text, commands }: Advice,
): { hint: string; commands: readonly PlacedCommand[] } {
  return { hint: text, commands };
}

/** The fields of a refusal whose report suggests commands. */
export function reportOf(
  { text, commands }: Advice,
): { report: string; commands: readonly PlacedCommand[] } {
  return { report: text, commands };
}
