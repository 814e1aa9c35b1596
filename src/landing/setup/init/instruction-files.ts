/**
 * Puts the instructions where each agent program looks for them, without hiding the project's own.
 *
 * Claude Code reads the AGENTS.md files only while the project has no CLAUDE.md, and its older versions never do.
 * OpenCode reads CLAUDE.md only while there is no AGENTS.md, and has no imports. Gemini CLI reads GEMINI.md.
 */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { join, posix } from "node:path";
import { CLAUDE_IMPORT, type Instructions, SECTION_MARKER } from "./instructions.ts";
import { listPaths, pathWithin, type Project } from "./project.ts";
import type { Weakness } from "./weak-checks.ts";
import { readText } from "./work-tree-project.ts";
import { spellInit } from "../../settings/rules-advice.ts";

const IMPORTS_AGENTS = /(?:^|\s)@(?:\.\.?\/)?AGENTS\.md\b/;
const POINTER = "Read `CLAUDE.md` first, which has the rules of this project.";
/** For all the AGENTS.md files from the top to the working folder together. */
const CODEX_BYTES = 32_768;
const MAX_DEPTH = 8;

/** Paths and their contents. Claude Code looks for skills only in its own directory. */
export function instructionFiles(
  top: string,
  project: Project,
  { section, skill }: Instructions,
): (readonly [string, string])[] {
  const has = (path: string): boolean => fs.existsSync(join(top, path));
  const textOf = (path: string): string => has(path) ? readText(join(top, path)) : CLAUDE_IMPORT;
  const claudeFile = ["CLAUDE.md", ".claude/CLAUDE.md"].find(has) ?? "CLAUDE.md";
  const hasOwn = textOf(claudeFile) !== CLAUDE_IMPORT;
  return [
    [
      "AGENTS.md",
      !has("AGENTS.md") && hasClaudeRules(project) ? `${POINTER}\n\n${section}` : section,
    ],
    // A new import in the user's own file would also bring in the rest of AGENTS.md.
    ...[claudeFile, "GEMINI.md"].map((path) =>
      [path, IMPORTS_AGENTS.test(textOf(path)) ? CLAUDE_IMPORT : section] as const
    ),
    ...(hasOwn ? [] : withoutImport(project))
      .map((path) => [path.replace(/AGENTS\.md$/, "CLAUDE.md"), CLAUDE_IMPORT] as const),
    ...[".agents", ...hasOwn || has(".claude") ? [".claude"] : []]
      .map((directory) => [`${directory}/skills/agentq/SKILL.md`, skill] as const),
  ];
}

const hasClaudeRules = ({ read }: Project): boolean =>
  read("CLAUDE.md").split(SECTION_MARKER)[0]!.replace(IMPORTS_AGENTS, "").trim() !== "";

const agentsFiles = (project: Project): string[] =>
  listPaths(project, MAX_DEPTH).filter((path) => posix.basename(path) === "AGENTS.md");

/** The AGENTS.md files of subfolders that have no CLAUDE.md beside them. */
const withoutImport = (project: Project): string[] =>
  agentsFiles(project).filter((path) =>
    path !== "AGENTS.md" && !project.has(posix.join(path, "../CLAUDE.md"))
  );

/** What the files of `init` keep an agent program from reading. */
export function hiddenInstructions(project: Project): Weakness[] {
  const agents = project.read("AGENTS.md");
  if (!agents.includes(SECTION_MARKER)) return [];
  const found: Weakness[] = [];
  const nested = project.read("CLAUDE.md") === CLAUDE_IMPORT ? withoutImport(project) : [];
  if (nested.length > 0) {
    found.push({
      problem: `CLAUDE.md keeps Claude Code from reading ${nested.join(", ")}`,
      remedy: `Run ${spellInit()}, which adds an import beside each, and land those files.`,
    });
  }
  if (
    agents.startsWith(SECTION_MARKER) && !agents.includes("CLAUDE.md") && hasClaudeRules(project)
  ) {
    found.push({
      problem: "AGENTS.md keeps OpenCode from reading CLAUDE.md",
      remedy: `Begin AGENTS.md with this line: ${POINTER}`,
    });
  }
  const all = agentsFiles(project);
  const bytesUpTo = (path: string) =>
    all.filter((above) => pathWithin(above.replace(/\/?AGENTS\.md$/, ""), path) !== null)
      .reduce((sum, above) => sum + Buffer.byteLength(project.read(above)), 0);
  const cut = all.find((path) => bytesUpTo(path) > CODEX_BYTES);
  if (cut) {
    found.push({
      problem: `Codex reads only 32,768 bytes of instructions, so it misses the end of ${cut}`,
      remedy:
        'Shorten it, or raise project_doc_max_bytes in Codex. Keep "Landing changes" within that part.',
    });
  }
  return found;
}
