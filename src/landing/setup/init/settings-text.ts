/** Lays out `agentq.json` so that a project's `prettier --check` accepts it. */
import { applyEdits, modify, parse } from "jsonc-parser";
import { DEFAULT_LAYOUT, type Layout } from "./layout.ts";

const isCompound = (value: unknown): value is object => typeof value === "object" && value !== null;

/** The members of a list or an object, each with the text that comes before it. */
const membersOf = (value: object): [string, unknown][] =>
  Object.entries(value).filter(([, member]) => member !== undefined)
    .map(([key, member]) => [Array.isArray(value) ? "" : `${JSON.stringify(key)}: `, member]);

function onOneLine(value: unknown): string {
  if (!isCompound(value)) return JSON.stringify(value);
  const text = membersOf(value).map(([key, member]) => key + onOneLine(member)).join(", ");
  return Array.isArray(value) ? `[${text}]` : text === "" ? "{}" : `{ ${text} }`;
}

/** Prettier breaks a list of several objects even if it is short. */
const mustBreak = (value: unknown): boolean =>
  isCompound(value) && (Object.values(value).some(mustBreak) ||
    Array.isArray(value) && value.length > 1 &&
      value.every((member) => isCompound(member) && membersOf(member).length > 1));

/** Whatever fits on one line stays there, apart from the whole file. */
export function settingsText(
  settings: object,
  { usesTabs, indentWidth, lineWidth }: Layout = DEFAULT_LAYOUT,
): string {
  function linesOf(before: string, value: unknown, after: string, depth: number): string[] {
    const indent = usesTabs ? "\t".repeat(depth) : " ".repeat(depth * indentWidth);
    const line = before + onOneLine(value) + after;
    const fits = depth > 0 && depth * indentWidth + line.length <= lineWidth && !mustBreak(value);
    if (!isCompound(value) || membersOf(value).length === 0 || fits) return [indent + line];
    const [open, close] = Array.isArray(value) ? "[]" : "{}";
    const members = membersOf(value).flatMap(([key, member], index, all) =>
      linesOf(key, member, index < all.length - 1 ? "," : "", depth + 1)
    );
    return [indent + before + open, ...members, indent + close + after];
  }
  return linesOf("", settings, "", 0).join("\n") + "\n";
}

/** Sets the defined values in place, so that comments stay. */
export function withSettings(text: string, settings: object, layout: Layout): string {
  // Line breaks may differ, because a formatter keeps an object on several lines.
  const [written, usual] = [text, settingsText(parse(text) ?? {}, layout)]
    .map((one) => one.replace(/(?<!^\{)\n[ \t]*/g, " ").replace(/(?<=\[) | (?=\])/g, ""));
  const isUnedited = written === usual;
  const formattingOptions = { insertSpaces: !layout.usesTabs, tabSize: layout.indentWidth };
  for (const [key, value] of Object.entries(settings)) {
    if (value !== undefined) {
      text = applyEdits(text, modify(text, [key], value, { formattingOptions }));
    }
  }
  return isUnedited ? settingsText(parse(text), layout) : text;
}
