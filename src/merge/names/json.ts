/** Outlines a JSON file. The keys of objects are names, and arrays are never opened. */
import { getNodeValue, type Node, type ParseError, parseTree } from "jsonc-parser";
import { keyIdentity } from "./keys.ts";
import type { Block, Entry } from "./outline.ts";

const MAX_DEPTH = 64;

export function outlineJson(text: string): Block | null {
  const errors: ParseError[] = [];
  let root: Node | undefined;
  try {
    root = parseTree(text, errors, { allowTrailingComma: true });
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
  if (root === undefined || errors.length > 0 || !hasUniqueKeys(root, 0)) return null;
  return objectBlock(text, root, [], 0, text.length);
}

function hasUniqueKeys({ type, children = [] }: Node, depth: number): boolean {
  if (depth > MAX_DEPTH) return false;
  if (type !== "object") return children.every((child) => hasUniqueKeys(child, depth + 1));
  const keys = new Set(children.map((property) => property.children![0]!.value));
  return keys.size === children.length &&
    children.every((property) => hasUniqueKeys(property.children![1]!, depth + 1));
}

/** The block of an object, with the text from `start` to `end` around it. A comment belongs to the key below it. */
function objectBlock(
  text: string,
  object: Node,
  path: readonly string[],
  start: number,
  end: number,
): Block | null {
  if (object.type !== "object") return null;
  const entries: Entry[] = [];
  let position = object.offset + 1;
  for (const property of object.children ?? []) {
    if (entries.length > 0 && text[position++] !== ",") return null;
    const before = text.slice(position, property.offset);
    const gap = /^\s*/.exec(before)![0];
    // A comment on the line of the previous key would move with this one.
    if (gap !== before && !gap.includes("\n")) return null;
    const [key, value] = property.children as [Node, Node];
    const [from, to] = [position + gap.length, property.offset + property.length];
    const inner = [...path, key.value];
    entries.push({
      ...keyIdentity(key.value, inner, getNodeValue(value)),
      gap,
      text: text.slice(from, to),
      open: value.type === "object" ? () => objectBlock(text, value, inner, from, to) : undefined,
    });
    position = to;
  }
  const tail = text.slice(position, end);
  if (/^[ \t,]*\//.test(tail)) return null;
  return { head: text.slice(start, object.offset + 1), entries, separator: ",", tail };
}
