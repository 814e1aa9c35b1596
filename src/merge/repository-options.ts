/** Reads a clone's merge options from its configuration and attributes. */
import { Buffer } from "node:buffer";
import { closeSync, openSync, readdirSync, readSync } from "node:fs";
import { join } from "node:path";
import { AgentqError, isAgentqError } from "../errors.ts";
import type { AttributeFiles } from "../git/paths/attributes.ts";
import { parseBoolean } from "../git/config/config-file.ts";
import type { GitConfig } from "../git/config/config.ts";
import { conversionFor, toRepository, toWorkTree } from "../git/paths/eol.ts";
import { pathFromBytes } from "../git/paths/quote.ts";
import { openRepository, type Repository } from "../git/repository/repository.ts";
import type { ObjectReader, Oid } from "../git/types.ts";
import {
  repositoryAttributes,
  workTreeFiles,
  workTreeSettings,
} from "../git/worktree/work-tree-settings.ts";
import type { ConflictStyle } from "./text/merge3.ts";
import type { MergeDriver, MergeOptions, PathRules } from "./types.ts";

/**
 * Returns the options that git would use in this clone: the `merge.*` settings, the work tree's attributes (only
 * info/attributes in a bare repository), the drivers and the available submodules.
 * @param signal stops a running driver
 * @throws `config-invalid`
 */
export function repositoryMergeOptions(repository: Repository, signal?: AbortSignal): MergeOptions {
  const { config, workTree, gitDir } = repository;
  refuseWithoutValue(config, /^merge\.(default|.+\.(name|driver|recursive))$/s);
  const drivers = new Map<string, MergeDriver>();
  for (const name of config.subsections("merge")) {
    const command = config.get(`merge.${name}.driver`);
    const recursive = config.get(`merge.${name}.recursive`);
    if (command === null && recursive === null && config.get(`merge.${name}.name`) === null) {
      continue;
    }
    drivers.set(name, { command: command ?? undefined, recursive: recursive ?? undefined });
  }
  // As in git, both are validated even if only one is used.
  const limits = ["merge.renameLimit", "diff.renameLimit"].map((key) => integer(config, key));
  const defaultDriver = config.get("merge.default");
  return {
    ...attributeOptions(repository),
    style: conflictStyle(config.get("merge.conflictStyle")),
    drivers,
    ...(defaultDriver === null ? {} : { defaultDriver }),
    runDriver: async (call) =>
      (await import("./driver.ts")).runDriver(call, workTree ?? gitDir, signal),
    renameLimit: limits[0] ?? limits[1] ?? undefined,
    directoryRenames: directoryRenames(config),
    abbreviate: abbreviator(repository),
    submodule: (path) => submoduleObjects(repository, path),
  };
}

function attributeOptions(repository: Repository): MergeOptions {
  const { config, workTree } = repository;
  const { eol } = workTreeSettings(config);
  const rules = (files: AttributeFiles): PathRules => {
    const lookup = repositoryAttributes(repository, files);
    const renormalize = (path: string, data: Uint8Array): Uint8Array => {
      const conversion = conversionFor(lookup.of(path), eol);
      const written = toWorkTree(data, { ...conversion, lineEnds: "binary" }, "");
      // If the content is invalid in its declared encoding, its line endings are still normalised.
      return toRepository(written, conversion, () => null) ??
        toRepository(data, { ...conversion, encoding: null }, () => null) ?? data;
    };
    return {
      attributes: (path) => lookup.of(path),
      ...(config.getBoolean("merge.renormalize") && { renormalize }),
    };
  };
  if (workTree === null) return rules(() => null);
  const files = workTreeFiles(workTree);
  const own = rules(files);
  if (!own.renormalize || files("") !== null) return own;
  return {
    ...own,
    withTopAttributes: (top) => rules((directory) => directory === "" ? top : files(directory)),
  };
}

function conflictStyle(value: string | null): ConflictStyle {
  if (value === null || value === "merge") return "merge";
  if (value === "diff3" || value === "zdiff3") return value;
  throw new AgentqError("config-invalid", `merge.conflictStyle is ${JSON.stringify(value)}.`, {
    hint: "Use merge, diff3 or zdiff3.",
  });
}

/** Ignore an unknown value, which a later git may define. */
function directoryRenames(config: GitConfig): "conflict" | boolean {
  const key = "merge.directoryrenames";
  const last = config.entries().findLast((entry) => entry.key === key);
  if (last === undefined) return "conflict";
  if (last.value === null) throw withoutValue(key);
  return parseBoolean(last.value) ?? "conflict";
}

/** Reads an integer setting, which must fit in 32 bits as in git. */
function integer(config: GitConfig, key: string): number | null {
  const value = config.getInteger(key);
  if (value !== null && Math.abs(value) > 0x7fffffff) {
    throw new AgentqError("config-invalid", `${key} is ${value}, which is out of range.`, {
      details: { key },
    });
  }
  return value;
}

/** Git rejects these keys without a value, wherever they appear. */
function refuseWithoutValue(config: GitConfig, keys: RegExp): void {
  const bare = config.entries().find(({ key, value }) => value === null && keys.test(key));
  if (bare !== undefined) throw withoutValue(bare.key);
}

function withoutValue(key: string): AgentqError {
  return new AgentqError("config-invalid", `${key} has no value.`, { details: { key } });
}

/**
 * Abbreviates commit IDs for diff3 markers as git does. The length is `core.abbrev`, or depends on the number of
 * objects, and is extended until the prefix is unique.
 */
function abbreviator({ config, objects }: Repository): (oid: Oid) => string {
  const set = config.get("core.abbrev")?.toLowerCase();
  refuseWithoutValue(config, /^core\.abbrev$/);
  let digits = 0;
  return (oid) => {
    if (digits === 0) {
      if (set !== undefined && /^(no|off|false|)$/.test(set)) digits = oid.length;
      else if (set === undefined || set === "auto") {
        const bits = Math.floor(Math.log2(Math.max(1, packedObjects(objects.directories())))) + 1;
        digits = Math.max(7, Math.ceil(bits / 2));
      } else {
        digits = integer(config, "core.abbrev") ?? 7;
        if (digits < 4) {
          throw new AgentqError(
            "config-invalid",
            `core.abbrev is ${digits}, but must be at least 4.`,
            {
              details: { key: "core.abbrev" },
            },
          );
        }
      }
    }
    let length = digits;
    while (length < oid.length && objects.prefixed(oid.slice(0, length), 2).length > 1) length++;
    return oid.slice(0, length);
  };
}

/** Counts the packed objects, from the last entry of each pack index's fan-out table. */
function packedObjects(directories: readonly string[]): number {
  let count = 0;
  for (const directory of directories) {
    let names: string[] = [];
    try {
      names = readdirSync(join(directory, "pack")).filter((name) => name.endsWith(".idx"));
    } catch {
      continue;
    }
    for (const name of names) {
      const fd = openSync(join(directory, "pack", name), "r");
      try {
        const bytes = Buffer.alloc(4);
        if (readSync(fd, bytes, 0, 4, 8 + 255 * 4) === 4) count += bytes.readUInt32BE(0);
      } finally {
        closeSync(fd);
      }
    }
  }
  return count;
}

/** The objects of a submodule that is or was checked out, or null if they are not available. */
function submoduleObjects(repository: Repository, path: string): ObjectReader | null {
  const name = pathFromBytes(path);
  const places = [join(repository.commonDir, "modules", name)];
  if (repository.workTree !== null) places.unshift(join(repository.workTree, name));
  for (const place of places) {
    try {
      const found = openRepository(place);
      // Searching upward from a submodule that isn't checked out ends in the superproject.
      if (found.commonDir === repository.commonDir) continue;
      return found.objects;
    } catch (error) {
      if (!isAgentqError(error, "not-a-repository", "repository-unsupported")) throw error;
    }
  }
  return null;
}
