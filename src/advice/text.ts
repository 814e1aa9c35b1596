/**
 * Text with suggested commands, for a reader whose flags the writer cannot know.
 *
 * The writer records where each command stands, and the reader spells those again. Nothing searches the text, so
 * a commit's subject or a check's output is never taken for a command.
 */
import { type Command, commandLine, type Flags } from "./command.ts";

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

/** The text, with the reader's flags in its commands. A command that is not where it was recorded is left alone. */
export function spellAdvice({ text, commands }: Advice, reader: Flags): string {
  let spelled = "";
  let end = 0;
  for (const one of commands) {
    const written = commandLine(one);
    if (one.at < end || !text.startsWith(written, one.at)) continue;
    spelled += text.slice(end, one.at) + commandLine(one, reader);
    end = one.at + written.length;
  }
  return spelled + text.slice(end);
}

/** The fields of a refusal whose report suggests commands. */
export function reportOf(
  { text, commands }: Advice,
): { report: string; commands: readonly PlacedCommand[] } {
  return { report: text, commands };
}
