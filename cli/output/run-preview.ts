/** `run --dry-run`: what would become of each item. */
import { groupBy } from "../../src/platform/group-by.ts";
import type { PreviewDocument } from "../../src/run/mod.ts";
import { STATE_WORDS } from "../../src/run/rules/state-words.ts";
import { shortReason } from "../commands/queue/common.ts";
import { escapeLine } from "./escape.ts";

type Item = PreviewDocument["items"][number];

const WORDS: Readonly<Record<string, string>> = {
  "add": "new",
  "adopt": "goes on",
  "continue": "goes on",
  "retry": "goes on",
  "update": "new text",
  "set-aside": "set aside",
};

const wordOf = ({ action, state }: Item): string => state ? STATE_WORDS[state] : WORDS[action]!;

export function describePreview({ branch, items }: PreviewDocument): string {
  const width = items.reduce((most, item) => Math.max(most, wordOf(item).length), 0) + 2;
  const lines = items.flatMap((item) => [
    wordOf(item).padEnd(width) + item.title,
    ...item.reason === null || item.state === "landed"
      ? []
      : [" ".repeat(width) + shortReason(item.reason)],
  ]);
  const counts = [...groupBy(items, wordOf)].map(([word, { length }]) => `${length} ${word}`);
  const total = `On ${branch}: ${counts.join(", ") || "no open item"}. Nothing was changed.`;
  return [...lines, total].map(escapeLine).join("\n");
}
