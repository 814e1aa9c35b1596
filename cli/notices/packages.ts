/** Reads the licence notices of installed packages. */
import { existsSync, readdirSync, readFileSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import * as z from "zod/mini";

const manifestSchema = z.object({
  name: z.string(),
  version: z.string(),
  license: z.optional(z.unknown()),
  licenses: z.optional(z.array(z.object({ type: z.string() }))),
  author: z.optional(z.union([z.string(), z.object({ name: z.string() })])),
  dependencies: z.optional(z.record(z.string(), z.string())),
  devDependencies: z.optional(z.record(z.string(), z.string())),
});
type Manifest = z.infer<typeof manifestSchema>;

const NOTICE_FILE = /^(licen[cs]e|copying|notice|third.?party)/i;
const COMMENT = /^[ \t]*\/\*[^]*?\*\/|(?:^[ \t]*\/\/.*\n)+/gm;
const UNUSED_FOLDER = /^(node_modules|tests?|examples?)$/;
const RULE = "=".repeat(79);

export const section = (title: string, text: string): string =>
  `${RULE}\n${title}\n${RULE}\n\n${text}\n`;

export const readText = (...path: string[]): string =>
  readFileSync(join(...path), "utf8").replaceAll("\r", "").trim();

export const manifestOf = (directory: string): Manifest =>
  manifestSchema.parse(JSON.parse(readText(directory, "package.json")));

/** @param more further notices of the package */
export function packageNotice(directory: string, more: readonly string[] = []): string {
  const { name, version, license, licenses, author } = manifestOf(directory);
  const texts = readdirSync(directory, { withFileTypes: true })
    .filter((entry) => entry.isFile() && NOTICE_FILE.test(entry.name))
    .map(({ name }) => readText(directory, name));
  if (texts.length === 0) texts.push(...licenceInReadme(directory));
  const kind = typeof license === "string" ? license : licenses?.[0]?.type ?? "see below";
  const by = author ? ` Its author is ${typeof author === "string" ? author : author.name}.` : "";
  const own = texts.length > 0 ? texts.sort() : [`The package has no licence file.${by}`];
  return section(`${name} ${version} (${kind})`, [...own, ...more].join("\n\n"));
}

/** Some packages have their notice only at the end of the README. */
function licenceInReadme(directory: string): string[] {
  return readdirSync(directory).filter((name) => /^readme\b/i.test(name))
    .flatMap((name) =>
      /^#+ *licen[cs]e\b[^]*copyright[^]*/im.exec(readText(directory, name)) ?? []
    );
}

/** The copyright comments in a package's code. They cover code that it took from elsewhere, and minifying drops them. */
export function sourceNotices(directory: string): string[] {
  const found = readdirSync(directory, { withFileTypes: true }).flatMap((entry): string[] => {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) return UNUSED_FOLDER.test(entry.name) ? [] : sourceNotices(path);
    if (!entry.isFile() || !/(?<!\.min)\.[cm]?js$/.test(entry.name)) return [];
    if (!/copyright/i.test(readFileSync(path, "latin1"))) return [];
    const comments: string[] = readText(path).match(COMMENT) ?? [];
    return comments.filter((comment) => /copyright/i.test(comment)).map((comment) =>
      comment.trim()
    );
  });
  return [...new Set(found)].sort();
}

/** The directories of all packages that `root` needs, directly or through others. */
export function dependenciesOf(root: string): Set<string> {
  const found = new Set([root]);
  for (const directory of found) {
    for (const name of Object.keys(manifestOf(directory).dependencies ?? {})) {
      if (name.startsWith("@types/")) continue;
      const path = installed(name, directory);
      if (path === null) throw new Error(`${name} is not installed.`);
      found.add(path);
    }
  }
  found.delete(root);
  return found;
}

/** The directory of a development dependency. Null unless exactly the pinned version is installed. */
export function pinnedPackage(name: string, root: string): string | null {
  const path = installed(name, root);
  return path && manifestOf(path).version === manifestOf(root).devDependencies?.[name]
    ? path
    : null;
}

export const notInstalled = (name: string): string =>
  `This text is missing, because the npm package ${name} is not installed here.\nAn executable that compile.sh builds has it.`;

function installed(name: string, from: string): string | null {
  for (let directory = from;; directory = dirname(directory)) {
    const path = join(directory, "node_modules", name);
    if (existsSync(path)) return realpathSync(path);
    if (directory === dirname(directory)) return null;
  }
}
