/** Finds keys that one object of `agentq.json` has twice. Only the last counts, so a check can be lost that way. */
import { visit } from "jsonc-parser";

/** The keys in quotes, such as `"verify"` or `"setup.run"`. @param text valid JSON, which may have comments */
export function repeatedKeys(text: string): string[] {
  const open: Set<string>[] = [];
  const repeated = new Set<string>();
  visit(text, {
    onObjectBegin: () => void open.push(new Set()),
    onObjectEnd: () => void open.pop(),
    onObjectProperty(key, _offset, _length, _line, _column, parents) {
      const keys = open.at(-1)!;
      // "//" is a convention for comments.
      if (keys.has(key) && key !== "//") {
        repeated.add(JSON.stringify([...parents(), key].join(".").slice(0, 80)));
      }
      keys.add(key);
    },
  }, { allowTrailingComma: true });
  return [...repeated];
}
