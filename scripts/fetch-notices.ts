/**
 * Downloads the notices of Bun and of its libraries, crates and polyfills into dist/notices, for compile.sh.
 * It fails unless it gets them all.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { type Upstream, UPSTREAMS } from "../cli/notices/libraries.ts";
import { fetchedName } from "./notices/components.ts";
import { downloadText, type Servers } from "./notices/download.ts";
import { downloadSet, PACKAGE_SETS } from "./notices/package-sets.ts";

const OPENING_COMMENT = /^\s*\/\*[^]*?\*\//;

async function downloadUpstream(
  { repository, ref, files }: Upstream,
  servers: Servers,
): Promise<string> {
  const texts = await Promise.all(files.map(async (file) => {
    const url = `${servers.github}/${repository}/${ref}/${file}`;
    const body = await downloadText(url);
    const text = /\.[ch]$/.test(file) ? OPENING_COMMENT.exec(body)?.[0] ?? "" : body;
    if (!/copyright|licen[cs]e|permission/i.test(text)) throw new Error(`${url} is not a notice`);
    return `${file}:\n\n${text.trim()}\n`;
  }));
  return texts.join("\n");
}

/** Returns a message for each notice that could not be fetched. */
export async function fetchNotices(servers: Servers, directory: string): Promise<string[]> {
  const problems: string[] = [];
  const save = async (name: string, file: string, text: Promise<string>): Promise<void> => {
    const path = join(directory, file);
    try {
      writeFileSync(`${path}.part`, await text);
      renameSync(`${path}.part`, path);
    } catch (error) {
      problems.push(`${name}: ${(error as Error).message}`);
    }
  };
  mkdirSync(directory, { recursive: true });
  for (const upstream of UPSTREAMS) {
    await save(upstream.name, fetchedName(upstream), downloadUpstream(upstream, servers));
  }
  for (const set of PACKAGE_SETS) await save(set.name, set.file, downloadSet(set, servers));
  return problems;
}

if (import.meta.main) {
  const registry = execFileSync("npm", ["config", "get", "registry"], { encoding: "utf8" });
  const servers: Servers = {
    github: "https://raw.githubusercontent.com",
    crates: "https://static.crates.io/crates",
    npm: registry.trim().replace(/\/$/, ""),
  };
  const problems = await fetchNotices(servers, resolve(import.meta.dirname!, "../dist/notices"));
  if (problems.length > 0) {
    console.error(problems.join("\n"));
    console.error("Try again, or correct cli/notices/libraries.ts or scripts/notices/.");
    process.exitCode = 1;
  }
}
