/**
 * Reads only `requires` from `agentq.json`. Settings that are invalid, or too new for this version, stop a lander.
 * Other commands go on, and must not fall back to the behaviour of the oldest version.
 */
import fs from "node:fs";
import { join } from "node:path";
import { parse, type ParseError } from "jsonc-parser";
import { isAgentqError } from "../../errors.ts";
import { parseCommit } from "../../git/objects/commit.ts";
import type { Repository } from "../../git/repository/repository.ts";
import type { ObjectReader, Oid } from "../../git/types.ts";
import { decodeSavedText } from "../../platform/text.ts";
import { branchConfigEntry, CONFIG_FILE, MAX_CONFIG_BYTES } from "./branch-config.ts";
import { SETTINGS_SINCE_0_3 } from "./config-schema.ts";
import { NEWEST, type Requirement } from "./requires.ts";

export const NO_REQUIREMENT: Requirement = { requires: null };

/** Stands in for settings that cannot be read. A needless stop can be undone, but a wrong landing cannot. */
export const UNKNOWN_REQUIREMENT: Requirement = { requires: NEWEST };

export function parseRequirement(bytes: Uint8Array): Requirement {
  const text = decodeSavedText(bytes) ?? new TextDecoder().decode(bytes);
  const errors: ParseError[] = [];
  try {
    // This parser goes on after a syntax error.
    const settings = parse(text, errors, { allowTrailingComma: true });
    const requires = SETTINGS_SINCE_0_3.requires.safeParse(settings?.requires).data;
    if (requires !== undefined) return { requires };
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return UNKNOWN_REQUIREMENT;
  }
  return errors.length > 0 ? UNKNOWN_REQUIREMENT : NO_REQUIREMENT;
}

/** @throws `object-missing` */
export function requirementOfTree(objects: ObjectReader, tree: Oid): Requirement {
  const entry = branchConfigEntry(objects, tree);
  if (entry === null) return NO_REQUIREMENT;
  if (!entry.file || objects.stat(entry.oid).size > MAX_CONFIG_BYTES) return UNKNOWN_REQUIREMENT;
  return parseRequirement(objects.read(entry.oid).data);
}

/** @throws `object-missing` */
export function requirementAt(objects: ObjectReader, commit: Oid | null): Requirement {
  if (commit === null) return NO_REQUIREMENT;
  return requirementOfTree(objects, parseCommit(objects.read(commit).data, commit).tree);
}

/** Null if the working copy has no settings. */
export function requirementIn(workTree: string): Requirement | null {
  const path = join(workTree, CONFIG_FILE);
  try {
    const stats = fs.statSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return null;
    if (!stats.isFile() || stats.size > MAX_CONFIG_BYTES) return UNKNOWN_REQUIREMENT;
    return parseRequirement(fs.readFileSync(path));
  } catch {
    return UNKNOWN_REQUIREMENT;
  }
}

/** For a step that does not ask the origin. A bare or sparse clone has the file only in HEAD. */
export function requirementOfClone(clone: Repository): Requirement {
  const saved = clone.workTree === null ? null : requirementIn(clone.workTree);
  try {
    return saved ?? requirementAt(clone.objects, clone.head().oid);
  } catch (error) {
    if (!isAgentqError(error)) throw error;
    return UNKNOWN_REQUIREMENT;
  }
}
