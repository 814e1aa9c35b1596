/** Edits of `agentq.json` that keep its comments and layout. */
import {
  applyEdits,
  type Edit,
  findNodeAtLocation,
  getNodeValue,
  type Node,
  parseTree,
  visit,
} from "jsonc-parser";

export const treeOf = (text: string): Node => parseTree(text, [], { allowTrailingComma: true })!;

export function replacement({ offset, length }: Node, value: unknown): Edit {
  return { offset, length, content: JSON.stringify(value) };
}

/** What stands before each property of an object. */
function separatorIn(text: string, { offset, length }: Node): string {
  const object = text.slice(offset, offset + length);
  return /\r?\n[ \t]*(?=")/.exec(object)?.[0] ?? /\r?\n/.exec(object)?.[0] ?? " ";
}

/** Properties go to the top, where they separate no comment from its setting. */
export function insertion(text: string, object: Node, properties: readonly string[]): Edit {
  const { offset, children = [] } = object;
  const separator = separatorIn(text, object);
  const [opening] = /^\{([ \t]*\/\/.*)?/.exec(text.slice(offset))!;
  const content = properties.map((property) => separator + property).join(",") +
    (children.length > 0 ? "," : " ");
  return { offset: offset + opening.length, length: 0, content };
}

/** Removes the property with this value, and any comment beside it. Its object must have another property. */
export function removal({ parent: property }: Node): Edit {
  const siblings = property!.parent!.children!;
  const previous = siblings[siblings.indexOf(property!) - 1];
  const start = previous ? previous.offset + previous.length : property!.offset;
  const end = previous ? property!.offset + property!.length : siblings[1]!.offset;
  return { offset: start, length: end - start, content: "" };
}

/** Replaces a node with `content`, and puts the comments that were inside it on lines before that. */
function withNodeReplaced(text: string, { offset, length }: Node, content: string): string {
  const newline = text.includes("\r\n") ? "\r\n" : "\n";
  const [indent] = /^[ \t]*/.exec(text.slice(text.lastIndexOf("\n", offset) + 1))!;
  let comments = "";
  visit(text, {
    onComment(start, size) {
      if (start < offset || start >= offset + length) return;
      comments += text.slice(start, start + size) + newline + indent;
    },
  });
  return applyEdits(text, [{ offset, length, content: comments + content }]);
}

/** The offset of the comma after an item or a property, or else of the one before it. */
function commaOf(text: string, { offset, length, parent }: Node): number {
  const commas: number[] = [];
  visit(text, {
    onSeparator(character, at) {
      if (character === ",") commas.push(at);
    },
  });
  return commas.find((at) => at >= offset + length && at < parent!.offset + parent!.length) ??
    commas.findLast((at) => at < offset)!;
}

const REMOVED = "\0";
const REMOVED_TEXT = /\r?\n[ \t]*\0[ \t\0]*(?=\r?\n)|\0{2} ?|\0/g;

/** Sets the value at an existing path, or removes it if `value` is undefined. Every comment stays. */
export function withValue(
  text: string,
  path: readonly (string | number)[],
  value: unknown,
): string {
  const found = findNodeAtLocation(treeOf(text), [...path])!;
  const json = JSON.stringify(value);
  if (json === JSON.stringify(getNodeValue(found))) return text;
  if (value !== undefined) return withNodeReplaced(text, found, json);
  const node = found.parent!.type === "property" ? found.parent! : found;
  const comma = commaOf(text, node);
  // The mark keeps the positions valid, and shows which lines the removal has emptied.
  const marked = text.slice(0, comma) + REMOVED + text.slice(comma + 1);
  return withNodeReplaced(marked, node, REMOVED).replace(REMOVED_TEXT, "");
}
