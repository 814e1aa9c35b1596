/** Lays out `agentq.json` so that a project's `prettier --check` accepts it. */

const LINE_WIDTH = 80;
/** A property whose value is a list of strings, as `JSON.stringify` indents it. */
const STRING_LIST = /^( *"\w+": \[)\n((?: *".*\n)+) *(\],?)$/gm;

export function settingsText(settings: object): string {
  const text = JSON.stringify(settings, null, 2).replace(
    STRING_LIST,
    (list, open, items, close) => {
      const line = open + items.trim().replace(/\n */g, " ") + close;
      return line.length <= LINE_WIDTH ? line : list;
    },
  );
  return `${text}\n`;
}
