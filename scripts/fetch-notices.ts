/** Downloads the notices of Bun and its libraries into dist/notices, for compile.sh. It fails unless it gets them all. */
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { fetchedName, type Upstream, UPSTREAMS } from "../cli/notices/libraries.ts";

const TIMEOUT_MS = 60_000;
const OPENING_COMMENT = /^\s*\/\*[^]*?\*\//;

async function download(
  server: string,
  { repository, ref }: Upstream,
  file: string,
): Promise<string> {
  const url = `${server}/${repository}/${ref}/${file}`;
  const response = await fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS) });
  const body = await response.text();
  if (!response.ok) throw new Error(`${url} answered ${response.status}`);
  const text = /\.[ch]$/.test(file) ? OPENING_COMMENT.exec(body)?.[0] ?? "" : body;
  const isPage = response.headers.get("content-type")?.includes("html");
  if (isPage || !/copyright|licen[cs]e|permission/i.test(text)) {
    throw new Error(`${url} is not a notice`);
  }
  return `${file}:\n\n${text.trim()}\n`;
}

/** Returns a message for each notice that could not be fetched. */
export async function fetchNotices(server: string, directory: string): Promise<string[]> {
  const problems: string[] = [];
  mkdirSync(directory, { recursive: true });
  for (const upstream of UPSTREAMS) {
    try {
      const texts = await Promise.all(
        upstream.files.map((file) => download(server, upstream, file)),
      );
      const path = join(directory, fetchedName(upstream));
      writeFileSync(`${path}.part`, texts.join("\n"));
      renameSync(`${path}.part`, path);
    } catch (error) {
      problems.push(`${upstream.name}: ${(error as Error).message}`);
    }
  }
  return problems;
}

if (import.meta.main) {
  const directory = resolve(import.meta.dirname!, "../dist/notices");
  const problems = await fetchNotices("https://raw.githubusercontent.com", directory);
  if (problems.length > 0) {
    console.error(`${problems.join("\n")}\nTry again, or correct cli/notices/libraries.ts.`);
    process.exitCode = 1;
  }
}
