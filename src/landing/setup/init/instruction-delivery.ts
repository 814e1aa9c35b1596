/**
 * Says why the instructions that `init` wrote may not reach the agents, or cannot be followed on this machine.
 * Agent programs also read ignored files, so this looks at the work tree itself.
 */
import fs from "node:fs";
import { basename, delimiter, dirname, join, resolve } from "node:path";
import process from "node:process";
import { isReadOnly } from "../../../platform/fs/read-only.ts";
import { isInstalled } from "../../settings/sandbox.ts";
import { SECTION_MARKER, SKILL_FILE } from "./instructions.ts";
import { joinPath, type Project } from "./project.ts";
import { isInside } from "./saved-file.ts";
import type { Weakness } from "./weak-checks.ts";
import { readText } from "./work-tree-project.ts";
import { spellInit } from "../../settings/rules-advice.ts";

const SKILLS = [SKILL_FILE, ".claude/skills/agentq/SKILL.md"];
const OVERRIDE = "AGENTS.override.md";
const HEADER_LINES = 5;
const GENERATED =
  /^\W*(this \w+ (is|was) )?(auto(matically)?[- ]?)?generated (by|from|file)\b|\bdo not edit( this file| manually| by hand| directly|\W*$)/im;
const SOURCE_DEPTH = 4;

/** The files at the top that an agent program reads, if they exist. */
function entryFiles(top: string): string[] {
  const has = (path: string): boolean => fs.existsSync(join(top, path));
  return ["AGENTS.md", ["CLAUDE.md", ".claude/CLAUDE.md"].find(has), "GEMINI.md"]
    .filter((path): path is string => path !== undefined && has(path));
}

/** Owners may reword the section, or point to the file that has it. */
const leadsToQueue = (text: string): boolean => /agentq/i.test(text) || text.includes("AGENTS.md");

const isInReadOnlyFolder = (top: string, path: string): boolean =>
  isInside(top, join(top, path)) && isReadOnly(dirname(join(top, path)));

/** Whether `path` is a skill that does not exist, and that this process may not create. */
export const isUnwritableSkill = (top: string, path: string): boolean =>
  SKILLS.includes(path) && !fs.existsSync(join(top, path)) && isInReadOnlyFolder(top, path);

/** What `init` cannot repair. */
export function threatsToInstructions(top: string, project: Project): Weakness[] {
  if (!/agentq/i.test(readText(join(top, "AGENTS.md")))) return [];
  return [...generatedFiles(top, project), ...overridden(top), ...missingCommand()];
}

/** What may have happened since `init` ran. Its skill shows that it did. */
export function lostInstructions(top: string): Weakness[] {
  const skills = SKILLS.filter((path) => fs.existsSync(join(top, path)));
  if (skills.length === 0) return [];
  const lacking = [...new Set(["AGENTS.md", ...entryFiles(top)])].filter((path) => {
    const text = readText(join(top, path));
    return path === "AGENTS.md" ? !/agentq/i.test(text) : !leadsToQueue(text);
  });
  const found: Weakness[] = skills.filter((path) => isInReadOnlyFolder(top, path)).map((path) => ({
    problem: `${
      dirname(path)
    } is read-only here, so no command can bring in a change to that skill`,
    remedy: "In a sandbox, use agentq's MCP tools, or ask the user to allow writes to that folder.",
  }));
  if (lacking.length === 0) return found;
  return [{
    problem: `the section "Landing changes" is missing from ${
      lacking.join(" and ")
    }, so agents will not know about the queue`,
    remedy: `Run ${spellInit()}, which adds it again, and land the change.`,
  }, ...found];
}

function generatedFiles(top: string, project: Project): Weakness[] {
  const generated = entryFiles(top).filter((path) => {
    const [before = "", section] = readText(join(top, path)).split(SECTION_MARKER);
    const header = before.trimStart().split("\n", HEADER_LINES).join("\n");
    return section !== undefined && GENERATED.test(header);
  });
  if (generated.length === 0 || hasSource(project, "", SOURCE_DEPTH)) return [];
  return generated.map((path) => ({
    problem: `${path} says that it is generated, so its next build may drop "Landing changes"`,
    remedy:
      `Copy that section, from the line ${SECTION_MARKER} on, into the file that it is built from.`,
  }));
}

/** Whether a file other than those that `init` writes has the section. Generators keep their sources in hidden folders. */
function hasSource(project: Project, folder: string, depth: number): boolean {
  return project.list(folder).some((name) => {
    const path = joinPath(folder, name);
    if (/^((AGENTS|AGENTS\.override|CLAUDE|\.claude\/CLAUDE|GEMINI)\.md|\.git)$/.test(path)) {
      return false;
    }
    if (/\.md/.test(name)) return project.read(path).includes(SECTION_MARKER);
    return depth > 1 && hasSource(project, path, depth - 1);
  });
}

function overridden(top: string): Weakness[] {
  const text = readText(join(top, OVERRIDE));
  if (text.trim() === "" || leadsToQueue(text)) return [];
  return [{
    problem: `${OVERRIDE} keeps Codex from reading AGENTS.md`,
    remedy: `Begin ${OVERRIDE} with this line: Read "Landing changes" in \`AGENTS.md\` first.`,
  }];
}

function missingCommand(): Weakness[] {
  // npx and its like add a node_modules/.bin to the PATH of this one call.
  const isTemporary = (folder: string): boolean =>
    process.env.npm_config_user_agent !== undefined && basename(folder) === ".bin";
  const folders = (process.env.PATH ?? "").split(delimiter);
  const hasCommand = folders.some((folder) =>
    folder !== "" && !isTemporary(folder) && isInstalled(resolve(folder, "agentq"))
  );
  return hasCommand ? [] : [{
    problem: "the instructions tell agents to run agentq, which is not on the PATH",
    remedy:
      "Install it globally, or copy its executable into a folder on the PATH, wherever agents run.",
  }];
}
