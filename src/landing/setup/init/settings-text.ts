/** Lays out `agentq.json` so that a project's `prettier --check` accepts it. */
import { applyEdits, type JSONPath, modify, parse } from "jsonc-parser";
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

/** A value and its place. An undefined value removes what is there. */
export type Setting = readonly [path: Readonly<JSONPath>, value: unknown, mode?: "insert"];

/** Edits the text in place, so that its comments stay. */
export function withSettings(text: string, settings: readonly Setting[], layout: Layout): string {
  const isUnedited = text === settingsText(parse(text), layout);
  const formattingOptions = { insertSpaces: !layout.usesTabs, tabSize: layout.indentWidth };
  for (const [path, value, mode] of settings) {
    const options = { formattingOptions, isArrayInsertion: mode === "insert" };
    text = applyEdits(text, modify(text, [...path], value, options));
  }
  return isUnedited ? settingsText(parse(text), layout) : text;
}
