/** Finds out how the project's formatter lays out a file. It reads the settings as text, and runs none. */
import { pathMatcher } from "../../settings/path-patterns.ts";
import type { Project } from "./project.ts";

export interface Layout {
  readonly usesTabs: boolean;
  /** The columns of one level of indentation. */
  readonly indentWidth: number;
  readonly lineWidth: number;
}

export const DEFAULT_LAYOUT: Layout = { usesTabs: false, indentWidth: 2, lineWidth: 80 };

/** Prettier, Biome and Deno use the default. */
const OXFMT_LINE_WIDTH = 100;
const FORMATTER_FILE =
  /^(\.prettierrc|prettier\.config\.|\.oxfmtrc\.|\.?(biome|dprint|deno)\.json)/;
/** npm keeps the last of these as it finds it, so it says the least. */
const SAMPLES = ["biome.json", "biome.jsonc", "deno.json", "tsconfig.json", "package.json"];

export function layoutOf(project: Project, path: string): Layout {
  const formatters = [
    ...project.list("").filter((name) => FORMATTER_FILE.test(name)).toSorted().map(project.read),
    /"prettier": *\{[^}]*/.exec(project.read("package.json"))?.[0] ?? "",
  ].map(generalSettings);
  const settings = [...formatters, ...editorSections(project, path)].join("\n");
  const setting = (names: string, value: string) =>
    new RegExp(`\\b(?:${names})["']? *[:=] *["']?(${value})\\b`).exec(settings)?.[1];
  const samples = path.endsWith(".json") ? SAMPLES.map(project.read) : [];
  const sample = /^(\t| {1,8})(?=")/m.exec(samples.join("\n"))?.[0] ?? "  ";
  const style = setting("useTabs|indentStyle|indent_style", "\\w+");
  const width = setting("tabWidth|indentWidth|indent_size|tab_width", "[1-8]");
  const usualWidth = project.read("package.json").includes('"oxfmt":')
    ? OXFMT_LINE_WIDTH
    : DEFAULT_LAYOUT.lineWidth;
  return {
    usesTabs: style === undefined ? sample === "\t" : style === "true" || style === "tab",
    indentWidth: Number(width ?? (sample === "\t" ? DEFAULT_LAYOUT.indentWidth : sample.length)),
    lineWidth: Number(
      setting("printWidth|lineWidth|max_line_length", "\\d+") ?? usualWidth,
    ),
  };
}

/** Drops comments, and the settings for other languages and for particular files. */
const generalSettings = (text: string): string =>
  text.replace(/^[ \t]*(\/\/|#).*/gm, "")
    .replace(/^([ \t]*)"?(overrides|javascript|typescript|css)"?:.*(\n\1[ \t-].*)*/gm, "");

/** The sections of `.editorconfig` that apply, the strongest first. */
function editorSections({ read }: Project, path: string): string[] {
  return read(".editorconfig").replace(/^[ \t]*[#;].*/gm, "").split(/^(?=\[)/m).filter(
    (section) => {
      const pattern = /^\[(.+)\]/.exec(section)?.[1];
      return pattern !== undefined && pathMatcher([pattern])(path);
    },
  ).reverse();
}
