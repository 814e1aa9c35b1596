/** Lays out `agentq.json` so that a project's `prettier --check` accepts it. */
import { DEFAULT_LAYOUT, type Layout } from "./layout.ts";

/** A property whose value is a list of strings, as `JSON.stringify` indents it. */
const STRING_LIST = /^( *"\w+": \[)\n((?: *".*\n)+) *(\],?)$/gm;

export function settingsText(
  settings: object,
  { usesTabs, indentWidth, lineWidth }: Layout = DEFAULT_LAYOUT,
): string {
  const text = JSON.stringify(settings, null, indentWidth).replace(
    STRING_LIST,
    (list, open, items, close) => {
      const line = open + items.trim().replace(/\n */g, " ") + close;
      return line.length <= lineWidth ? line : list;
    },
  ) + "\n";
  return usesTabs ? text.replace(/^ +/gm, ({ length }) => "\t".repeat(length / indentWidth)) : text;
}
