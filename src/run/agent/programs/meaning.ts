/** What a program takes from a file of its settings. Two files with equal meanings give it the same permissions. */
import { parse as parseToml } from "smol-toml";
import { attempt } from "../../../errors.ts";

const FRONT_MATTER = /^\s*---.*\n((?:(?!---).*\n?)*)/;
/** The keys that grant nothing, with their values. */
const DESCRIPTIVE =
  /^(?:name|description|argument-hint|model|color|license|compatibility|metadata):.*\n(?:[ \t].*\n)*/gm;

/** Only the front matter can declare tools or hooks. It need not be valid YAML, so it is read by lines. */
function declarationsIn(markdown: string): string {
  const [, front = ""] = FRONT_MATTER.exec(markdown.replaceAll("\r\n", "\n")) ?? [];
  return front.replace(DESCRIPTIVE, "").trim();
}

/** @param bytes null if there is no such file */
export function meaningOf(path: string, bytes: Uint8Array | null): unknown {
  const text = new TextDecoder().decode(bytes ?? new Uint8Array());
  if (path.endsWith(".md")) return declarationsIn(text);
  if (bytes === null) return undefined;
  if (path.endsWith(".json")) return attempt(() => JSON.parse(text)) ?? text;
  if (path.endsWith(".toml")) return attempt(() => parseToml(text)) ?? text;
  return Uint8Array.from(bytes);
}
