/** Rewrites the checks of an `agentq.json` with `rerun` and `unchecked`, where they then mean the same. */
import {
  applyEdits,
  findNodeAtLocation,
  getNodeValue,
  type Node,
  stripComments,
} from "jsonc-parser";
import { DEFAULT_LAYOUT } from "../layout.ts";
import {
  entriesOfVerify,
  insertion,
  removal,
  replacement,
  separatorIn,
  treeOf,
} from "./json-edits.ts";
import { withReruns } from "./probes.ts";

const INTRICATE_NOTE =
  'The checks that mention $AGENTQ_FAILED stay as they are, and still work. To shorten them, give the suite a "rerun" with the command for single files, and remove the conditions.';

const fieldOf = (entry: Node, name: string): Node | undefined => findNodeAtLocation(entry, [name]);

const localEntries = (root: Node): Node[] =>
  entriesOfVerify(root).filter((entry) => !fieldOf(entry, "host"));

/** @param text valid settings of a level that has both keys */
export function respellChecks(text: string): { text: string; notes: string[] } {
  const respelled = moveProbesToRerun(text);
  return {
    text: movePathsToUnchecked(respelled ?? text),
    notes: respelled === null ? [INTRICATE_NOTE] : [],
  };
}

function moveProbesToRerun(text: string): string | null {
  const entries = localEntries(treeOf(text));
  if (entries.some((entry) => fieldOf(entry, "rerun"))) return text;
  const commands = entries.map((entry) => fieldOf(entry, "run") ?? entry);
  const checks = withReruns(commands.map(({ value }) => value));
  if (checks === null) return null;
  const edits = checks.flatMap(({ run, rerun }, index) => {
    const [entry, command] = [entries[index]!, commands[index]!];
    if (run === command.value) return [];
    if (rerun !== undefined && entry === command) return [replacement(entry, { run, rerun })];
    const edit = replacement(command, run);
    if (rerun === undefined) return [edit];
    const property = `${separatorIn(text, entry)}"rerun": ${JSON.stringify(rerun)}`;
    return [{ ...edit, content: `${edit.content},${property}` }];
  });
  return applyEdits(text, edits);
}

/** `unchecked` applies to each check without `paths`, so all must have some. */
function movePathsToUnchecked(text: string): string {
  const root = treeOf(text);
  const lists = localEntries(root).flatMap((entry) => fieldOf(entry, "paths") ?? []);
  if (fieldOf(root, "unchecked") || lists.length < localEntries(root).length) return text;
  const patternsOf = (list: Node): string[] => getNodeValue(list);
  const copiesOf = (list: Node): Node[] =>
    lists.filter((other) => patternsOf(other).join("\n") === patternsOf(list).join("\n"));
  const repeated = lists.find((list) => {
    const [first, ...others] = patternsOf(list);
    const onlyExcludes = others.length > 0 && others.every((one) => /^![^!#]/.test(one));
    return first === "**" && onlyExcludes && copiesOf(list).length > 1;
  });
  if (repeated === undefined) return text;
  const edits = copiesOf(repeated).map(removal);
  const removed = edits.map(({ offset, length }) => text.slice(offset, offset + length));
  if (removed.some((part) => stripComments(part) !== part)) return text;
  const names = patternsOf(repeated).slice(1).map((one) => JSON.stringify(one.slice(1)));
  const property = uncheckedProperty(names, separatorIn(text, root));
  return applyEdits(text, [...edits, insertion(text, root, [property])]);
}

/** A project's formatter would break a long list into lines. */
function uncheckedProperty(names: readonly string[], separator: string): string {
  const line = `"unchecked": [${names.join(", ")}]`;
  if (separator === " " || (separator + line).length <= DEFAULT_LAYOUT.lineWidth) return line;
  const inner = separator + separator.replace(/^\r?\n/, "");
  return `"unchecked": [${names.map((name) => inner + name).join(",")}${separator}]`;
}
