/** Reads the manual of the last release from git history. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { releasedFiles } from "../helpers/released.ts";

export function pagesOf(): Map<string, string> {
  const root = releasedFiles(["README.md", "docs"]);
  // The surface test covers the generated command reference.
  const docs = readdirSync(join(root, "docs"), { recursive: true }).filter((name) =>
    /(?<!\bcli)\.md$/.test(name)
  );
  const paths = ["README.md", ...docs.map((name) => `docs/${name}`)];
  return new Map(paths.map((path) => [path, readFileSync(join(root, path), "utf8")]));
}

/** The code blocks in a language. */
export function blocksOf(language: string): string[] {
  const blocks = [...pagesOf().values()]
    .flatMap((page) => [...page.matchAll(/^```(\w*)\n([^]*?)\n```$/gm)])
    .filter(([, label]) => label === language);
  return blocks.map(([, , text]) => text);
}
