/** Puts the instructions where each agent program looks for them. */
import fs from "node:fs";
import { join } from "node:path";
import { CLAUDE_IMPORT, type Instructions } from "./instructions.ts";
import { readText } from "./work-tree-project.ts";

const IMPORTS_AGENTS = /(?:^|\s)@(?:\.\.?\/)?AGENTS\.md\b/;

/**
 * Paths and their contents. Claude Code reads CLAUDE.md, and looks for skills only in its own directory. Gemini CLI reads
 * GEMINI.md, which has the same syntax for imports.
 */
export function instructionFiles(
  top: string,
  { section, skill }: Instructions,
): (readonly [string, string])[] {
  const has = (path: string): boolean => fs.existsSync(join(top, path));
  const textOf = (path: string): string => has(path) ? readText(join(top, path)) : CLAUDE_IMPORT;
  const claudeFile = ["CLAUDE.md", ".claude/CLAUDE.md"].find(has) ?? "CLAUDE.md";
  const usesClaude = has(".claude") || textOf(claudeFile) !== CLAUDE_IMPORT;
  return [
    ["AGENTS.md", section],
    // A new import in the user's own file would also bring in the rest of AGENTS.md.
    ...[claudeFile, "GEMINI.md"].map((path) =>
      [path, IMPORTS_AGENTS.test(textOf(path)) ? CLAUDE_IMPORT : section] as const
    ),
    ...[".agents", ...usesClaude ? [".claude"] : []]
      .map((directory) => [`${directory}/skills/agentq/SKILL.md`, skill] as const),
  ];
}
