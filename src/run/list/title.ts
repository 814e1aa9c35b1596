/** Turns a line of Markdown into a title. */
import MarkdownIt, { type Token } from "markdown-it";
import { type Item, oneLine } from "./item.ts";

export type Title = Required<Pick<Item, "title" | "plainTitle" | "written">>;

/** Without its marks, text that is struck out would mean the opposite. */
const inline = new MarkdownIt({ html: true }).disable("strikethrough");

/** @param env the link definitions of the whole file. Marks are slow to read, so a draft or a huge line keeps them. */
export function titleOf(markdown: string, env: Record<string, unknown>): Title {
  const written = oneLine(markdown);
  const keepsMarks = env.isDraft || markdown.length > 1024 * 1024;
  if (keepsMarks) return { title: written, plainTitle: written, written };
  const tokens = inline.parseInline(markdown, env)[0]?.children ?? [];
  return {
    title: oneLine(withMarks(tokens)),
    plainTitle: oneLine(tokens.map(wordsOf).join("")),
    written,
  };
}

/** Other tags stay, because most are words such as Vec<T>. */
const wordsOf = ({ type, content }: Token): string =>
  type === "html_inline" && content.startsWith("<!--") ? "" : content;

/** Markdown sees emphasis in `__init__`, in `2**8 - 2**4` and in globs, so only the stars around bold words go. */
function withMarks(tokens: readonly Token[]): string {
  const parts: string[] = [];
  const closers: string[] = [];
  for (const [index, token] of tokens.entries()) {
    let part = wordsOf(token);
    if (token.type === "em_open" || token.type === "strong_open") {
      const isInWord = /[\w/]/.test(parts.at(-1)?.at(-1) ?? "") ||
        tokens[index + 1]!.content.startsWith("/");
      part = token.markup === "**" && !isInWord ? "" : token.markup;
      closers.push(part);
    }
    if (token.type === "em_close" || token.type === "strong_close") part = closers.pop()!;
    if (part !== "") parts.push(part);
  }
  return parts.join("");
}
