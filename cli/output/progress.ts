/** Progress on stderr: one updating line on a terminal, plain lines otherwise, nothing but warnings when quiet. */
import { escapeLine } from "./escape.ts";
import { flushWarning, writeErr } from "./write.ts";
import { stripColour } from "../../src/platform/colour.ts";

export interface Progress {
  /** Reports the current step. On a terminal it replaces the previous update. */
  update(text: string): void;
  /**
   * Reports what the command is waiting for, or null when the wait ends. On a terminal it takes priority over `update`.
   * A repeated text is printed only once, until another message is printed.
   */
  waiting(text: string | null): void;
  /** Prints a permanent line. */
  line(text: string): void;
  /** A warning. It is printed even when quiet. */
  warn(text: string): void;
  /** A hint for the preceding warning. It is printed even when quiet. */
  remedy(text: string): void;
  /** Forwards another program's output, such as a check's, with control characters escaped. A terminal gets `label` before each line. */
  stream(text: string, label?: string): void;
  /** Shows the last line of another program's output as the updating line. Only a terminal gets it. */
  glimpse(text: string, label?: string): void;
  /** Shows several updating lines in place of the one, until the next message. Only a terminal gets them. */
  block(lines: readonly string[]): void;
  /** Removes the updating line, before something else is printed. */
  clear(): void;
}

function writeWarning(text: string): void {
  writeErr(`${escapeLine(text)}\n`);
  flushWarning();
}

const SILENT: Progress = {
  update() {},
  waiting() {},
  line() {},
  warn: (text) => writeWarning(`warning: ${text}`),
  remedy: writeWarning,
  stream() {},
  glimpse() {},
  block() {},
  clear() {},
};

/** How many characters at the end of some output are searched for its last line. */
const GLIMPSED = 4096;
/** No character below this one is two columns wide. */
const FIRST_WIDE = 0x1100;

/** Without colours, cursor movements and indentation. */
const plain = (line: string): string => stripColour(line).replace(/\s+/g, " ").trim();

/** Cuts a text so that it cannot wrap, because only the last row of a line can be erased. */
function fitted(text: string, columns: number): string {
  let kept = "";
  for (const character of text) {
    columns -= character.codePointAt(0)! < FIRST_WIDE ? 1 : 2;
    if (columns < 0) break;
    kept += character;
  }
  return kept;
}

/** Creates the progress reporter for this run. */
export function createProgress(quiet: boolean, escape: (text: string) => string): Progress {
  if (quiet) return SILENT;
  // Determined on first use, because creating `process.stderr` would slow down a run that prints nothing.
  let isTerminal: boolean | undefined;
  let shown = false;
  let hasBlock = false;
  let last = "";
  let waits = false;
  /** The last waiting message, when there is no updating line. */
  let lastWait = "";
  /** Whether forwarded output ended in the middle of a line. */
  let open = false;
  /** The start of a line whose rest `glimpse` has not seen yet. */
  let unfinished: { label?: string | undefined; text: string } = { text: "" };
  const clear = () => {
    if (shown) {
      writeErr("\r\x1b[K");
      last = ""; // It may be shown again.
    }
    if (hasBlock) writeErr("\r\x1b[J");
    if (open) writeErr("\n");
    shown = open = hasBlock = false;
  };
  const knowsTerminal = () => isTerminal ??= process.stderr.isTTY === true;
  /** After any other message, the next wait is reported again. */
  const news = () => {
    if (!waits) lastWait = "";
  };
  const show = (text: string) => {
    if (text === last) return;
    last = text;
    if (open || hasBlock) clear();
    const width = Math.max(20, (process.stderr.columns || 80) - 1);
    writeErr(`\r\x1b[K${fitted(escapeLine(text), width)}`);
    shown = true;
  };
  const say = (text: string) => {
    if (open) clear();
    writeErr(`${escapeLine(text)}\n`);
  };
  const line = (text: string) => {
    clear();
    news();
    writeErr(`${escapeLine(text)}\n`);
  };
  const remedy = (text: string): void => {
    line(text);
    flushWarning();
  };
  return {
    update(text) {
      // Drop updates during a wait. They are either repeated or out of date when it ends.
      if (knowsTerminal()) return waits ? undefined : show(text);
      if (text === last) return;
      last = text;
      news();
      say(text);
    },
    waiting(text) {
      waits = text !== null;
      if (text === null) return clear();
      if (knowsTerminal()) return show(text);
      if (text === lastWait) return;
      lastWait = text;
      say(text);
    },
    block(lines) {
      if (!knowsTerminal()) return;
      if (shown || open) clear();
      // The cursor returns above the block, so erasing it needs no count of rows, which a resize would change.
      const rows = lines.map((text) => `\n${escapeLine(text)}`).join("");
      writeErr(`\r\x1b[J\x1b[?7l${rows}\x1b[?7h\r\x1b[${lines.length}A`);
      hasBlock = true;
    },
    line,
    remedy,
    warn: (text) => remedy(`warning: ${text}`),
    stream(text, label) {
      if (text === "") return;
      if (shown || hasBlock) clear();
      const prefix = label && knowsTerminal() ? `[${label}] ` : "";
      const lines = prefix ? escape(text).replace(/\n(?!$)/g, `\n${prefix}`) : escape(text);
      writeErr(open ? lines : prefix + lines);
      open = !text.endsWith("\n");
    },
    glimpse(text, label) {
      if (waits || !knowsTerminal()) return;
      const recent = ((label === unfinished.label ? unfinished.text : "") + text).slice(-GLIMPSED);
      const lines = recent.split(/[\r\n]/);
      unfinished = { label, text: lines.at(-1)! };
      const newest = lines.map(plain).findLast((one) => one !== "");
      if (newest) show(label ? `[${label}] ${newest}` : newest);
    },
    clear,
  };
}
