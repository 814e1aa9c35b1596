/** Reads `receive.fsckObjects`, `receive.fsck.<msg-id>` and `receive.fsck.skipList`, as git-config(1) describes them. */
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { AgentqError } from "../../errors.ts";
import type { GitConfig } from "../config/config.ts";
import { expandHome } from "../config/config-sources.ts";
import { type MessageId, SEVERITIES } from "./messages.ts";
import { isOid } from "../objects/oid.ts";

export interface FsckSettings {
  /** Whether an object with this fault is refused. */
  refuses(id: MessageId): boolean;
  /** Whether the skip list exempts this object from checks. */
  skips(oid: string): boolean;
}

const IDS = Object.keys(SEVERITIES) as MessageId[];
const PREFIX = "receive.fsck.";

/**
 * The origin's fsck settings, or null if it checks nothing.
 * @param gitDir the base of a relative skip list, because receive-pack runs there
 * @throws `config-invalid` for settings that receive-pack rejects too
 */
export function readFsckSettings(config: GitConfig, gitDir: string): FsckSettings | null {
  // A misspelt severity is an error even while the checks are off. An unknown message id is not.
  const severities = configuredSeverities(config);
  const skipLists = valuesOf(config, "skipList");
  const byDefault = config.getBoolean("transfer.fsckObjects");
  if (!(config.getBoolean("receive.fsckObjects") ?? byDefault)) return null;

  const refused = new Set(IDS.filter((id) => isRefused(id, severities.get(id))));
  const skipped = new Set(skipLists.flatMap((path) => readSkipList(skipListPath(path, gitDir))));
  return { refuses: (id) => refused.has(id), skips: (oid) => skipped.has(oid) };
}

/** All values of `receive.fsck.NAME`, lowest precedence first. */
function valuesOf(config: GitConfig, name: string): string[] {
  const wanted = PREFIX + name.toLowerCase();
  return config.entries().filter(({ key }) => key === wanted).map(({ value }) => {
    if (value === null) throw invalid(wanted, "has no value");
    return value;
  });
}

function configuredSeverities(config: GitConfig): Map<MessageId, string> {
  const severities = new Map<MessageId, string>();
  for (const id of IDS) {
    for (const value of valuesOf(config, id)) {
      checkSeverity(PREFIX + id, value);
      severities.set(id, value);
    }
  }
  return severities;
}

function isRefused(id: MessageId, configured: string | undefined): boolean {
  if (configured === undefined) return ["fatal", "error", "warn"].includes(SEVERITIES[id]);
  if (configured !== "error" && SEVERITIES[id] === "fatal") {
    throw invalid(PREFIX + id, `is ${configured}, but that fault is always an error`);
  }
  return configured === "error";
}

function skipListPath(value: string, gitDir: string): string {
  const path = expandHome(value, process.env);
  // Git refuses every push to such an origin.
  if (/[ ,|]/.test(path)) {
    throw invalid(`${PREFIX}skipList`, "has a space, comma or bar in its path");
  }
  return resolve(gitDir, path);
}

function checkSeverity(key: string, value: string): void {
  if (!["error", "warn", "ignore"].includes(value)) {
    throw invalid(key, `is ${JSON.stringify(value)}, which is not error, warn or ignore`);
  }
}

function readSkipList(path: string): string[] {
  let text: string;
  try {
    text = readFileSync(path, "latin1");
  } catch {
    throw invalid(`${PREFIX}skipList`, `names ${path}, which can't be read`);
  }
  const names = text.split("\n").map((line) => line.replace(/#.*/s, "").trim());
  return names.filter((name) => name !== "").map((name) => {
    if (isOid(name.toLowerCase())) return name.toLowerCase();
    const shown = JSON.stringify(name.slice(0, 80));
    throw invalid(`${PREFIX}skipList`, `names ${path}, in which ${shown} is not an object ID`);
  });
}

function invalid(key: string, what: string): AgentqError {
  return new AgentqError("config-invalid", `The origin's ${key} ${what}.`, { details: { key } });
}
