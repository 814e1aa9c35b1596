/** What an agent program takes from a file of its settings. Two files with equal meanings give it the same permissions. */
import { parse as parseJson, type ParseError } from "jsonc-parser";
import { parse as parseToml } from "smol-toml";
import { attempt } from "../../errors.ts";

const FRONT_MATTER = /^\s*---.*\n((?:(?!---).*\n?)*)/;
/** The keys that grant nothing, with their values. */
const DESCRIPTIVE =
  /^(?:name|description|argument-hint|model|color|license|compatibility|metadata|version|author|disable-model-invocation|user-invocable):.*\n(?:[ \t].*\n|\n)*/gm;

/** Only the front matter can declare tools or hooks. It need not be valid YAML, so it is read by lines. */
function declarationsIn(markdown: string): string {
  const [, front = ""] = FRONT_MATTER.exec(markdown.replaceAll("\r\n", "\n")) ?? [];
  return front.replace(DESCRIPTIVE, "").trim();
}

/** Gemini's settings may have comments. An unreadable file stands for itself. */
function jsonIn(text: string): unknown {
  const errors: ParseError[] = [];
  const value = attempt(() => JSON.stringify(parseJson(text, errors)));
  return value === undefined || errors.length > 0 ? text : JSON.parse(value);
}

/** @param bytes null if there is no such file */
export function meaningOf(path: string, bytes: Uint8Array | null): unknown {
  const text = new TextDecoder().decode(bytes ?? new Uint8Array());
  if (path.endsWith(".md")) return declarationsIn(text);
  // The other files of a skill declare nothing.
  if (bytes === null || path.includes("/skills/")) return undefined;
  if (path.endsWith(".json")) return jsonIn(text);
  if (path.endsWith(".toml")) return attempt(() => parseToml(text)) ?? text;
  return Uint8Array.from(bytes);
}
