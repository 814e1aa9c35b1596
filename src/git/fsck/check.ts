/**
 * Implements `receive.fsckObjects` for origins on disk. Start at {@link refusedByFsck}. It accepts and refuses
 * the same objects as `git unpack-objects --strict`, or as `index-pack --strict` for a push of at least
 * `receive.unpackLimit` objects.
 */
import type { GitConfig } from "../config/config.ts";
import type { Enumerated } from "../history/enumerate.ts";
import { asBuffer } from "../objects/oid.ts";
import { isGitlinkMode, isTreeMode } from "../objects/tree.ts";
import type { ObjectReader, ObjectType, Oid } from "../types.ts";
import { checkCommit, checkTag } from "./headers.ts";
import { Fault, type MessageId, type Report } from "./messages.ts";
import { type FsckSettings, readFsckSettings } from "./settings.ts";
import { checkGitattributes, checkGitmodules } from "./special-files.ts";
import { checkTree, rawEntries, type SpecialFiles } from "./tree.ts";
import { formatOf, OID_PATTERN } from "../objects/object-format.ts";
import { orElse } from "../../errors.ts";

export interface Received {
  /** The origin's configuration. */
  readonly config: GitConfig;
  readonly gitDir: string;
  /** Reads all objects, preferring the origin's own copies. */
  readonly objects: ObjectReader;
  readonly list: readonly Enumerated[];
}

/**
 * Returns why the origin would refuse these objects, with the object id and git's message id, or null if it would not.
 * @throws `config-invalid` for settings that git rejects too, `object-missing`
 */
export function refusedByFsck({ config, gitDir, objects, list }: Received): string | null {
  const settings = readFsckSettings(config, gitDir);
  if (settings === null) return null;
  const limit = config.getInteger("receive.unpackLimit") ??
    config.getInteger("transfer.unpackLimit") ?? -1;
  const indexed = list.length >= (limit < 0 ? 100 : limit);
  const large = indexed ? config.getInteger("core.bigFileThreshold") ?? 512 * 2 ** 20 : Infinity;
  try {
    // An object that a partial clone lacks is assumed to have the promised type.
    const partial = config.get("extensions.partialClone") !== null;
    const is = (oid: Oid, wanted: string) => {
      const type = typeOf(objects, oid);
      return type === wanted || (type === null && partial);
    };
    checkAll(settings, objects, list, large, is);
    return null;
  } catch (error) {
    if (error instanceof Fault) return error.message;
    throw error;
  }
}

/** Tests whether an object exists and has the given type. */
type IsType = (oid: Oid, wanted: string) => boolean;

function checkAll(
  settings: FsckSettings,
  objects: ObjectReader,
  list: readonly Enumerated[],
  /** The size in bytes above which index-pack does not read a pushed blob. */
  large: number,
  is: IsType,
): void {
  const special: SpecialFiles = { gitmodules: new Set(), gitattributes: new Set() };
  for (const { oid, type, base } of list) {
    if (type === "blob") continue;
    const { data } = objects.read(oid);
    const report = reporter(settings, type, oid);
    if (type === "tree") {
      checkTree(data, report, special, formatOf(oid));
      checkEntries(oid, data, base, objects, is);
    } else {
      const content = asBuffer(data).toString("latin1");
      if (type === "commit") checkCommit(content, report);
      else checkTag(content, report);
      checkLinks(type, oid, content, is);
    }
  }
  const sent = new Set(list.map(({ oid }) => oid));
  for (const kind of ["gitmodules", "gitattributes"] as const) {
    const check = kind === "gitmodules" ? checkGitmodules : checkGitattributes;
    for (const oid of special[kind]) {
      if (settings.skips(oid)) continue;
      const type = typeOf(objects, oid);
      const report = reporter(settings, type ?? "blob", oid);
      if (type === null && is(oid, "blob")) continue;
      if (type === null) report(`${kind}Missing`, `the name .${kind} and is missing`);
      else if (type !== "blob") report(`${kind}Blob`, `the name .${kind} but is not a file`);
      else if (sent.has(oid) && objects.stat(oid).size > large) {
        report(`${kind}Large`, `the name .${kind} and is too large to be checked`);
      } else check(objects.read(oid).data, report);
    }
  }
}

function reporter(settings: FsckSettings, type: ObjectType, oid: Oid): Report {
  return (id: MessageId, what: string) => {
    if (settings.skips(oid) || !settings.refuses(id)) return;
    throw refusal(type, oid, `has ${what} (${id})`);
  };
}

const refusal = (type: ObjectType, oid: Oid, what: string) =>
  new Fault(`the origin checks objects, and ${type} ${oid} ${what}`);

/** Links must exist and have the right type. No setting disables this in git. */
function checkLinks(
  type: "commit" | "tag",
  oid: Oid,
  content: string,
  is: IsType,
): void {
  const links: [string, Oid][] = [];
  if (type === "commit") {
    const match = new RegExp(`^tree (${OID_PATTERN})\n((?:parent ${OID_PATTERN}\n)*)`, "i").exec(
      content,
    );
    if (!match) throw refusal(type, oid, "is malformed");
    links.push(["tree", match[1]!]);
    for (const line of match[2]!.split("\n").filter(Boolean)) links.push(["commit", line.slice(7)]);
  } else {
    const match = new RegExp(
      `^object (${OID_PATTERN})\ntype (blob|tree|commit|tag)\ntag [^\n]*\n`,
      "i",
    ).exec(
      content,
    );
    if (!match) throw refusal(type, oid, "is malformed");
    links.push([match[2]!, match[1]!]);
  }
  for (const [wanted, target] of links) {
    if (!is(target.toLowerCase(), wanted)) {
      throw refusal(type, oid, `names ${target}, which is not a ${wanted}`);
    }
  }
}

/** Checks that a tree's entries exist and have the right type. Entries of the previous tree, `base`, are skipped. */
function checkEntries(
  oid: Oid,
  data: Uint8Array,
  base: Oid | undefined,
  objects: ObjectReader,
  is: IsType,
) {
  const entries = rawEntries(data, formatOf(oid));
  if (entries === null) throw refusal("tree", oid, "is malformed");
  const key = (mode: number, target: Oid) => `${isTreeMode(mode)} ${target}`;
  const known = new Set<string>();
  if (base !== undefined && typeOf(objects, base) === "tree") {
    for (const entry of rawEntries(objects.read(base).data, formatOf(base)) ?? []) {
      if (!isOther(entry.mode)) known.add(key(entry.mode, entry.oid));
    }
  }
  for (const { mode, name, oid: target } of entries) {
    // Git treats an entry with an unknown mode as a gitlink.
    if (isOther(mode) || known.has(key(mode, target))) continue;
    const wanted = isTreeMode(mode) ? "tree" : "blob";
    if (!is(target, wanted)) {
      throw refusal(
        "tree",
        oid,
        `names ${target} as ${JSON.stringify(name)}, which is not a ${wanted}`,
      );
    }
  }
}

const isOther = (mode: number) =>
  isGitlinkMode(mode) || ![0o040000, 0o100000, 0o120000].includes(mode & 0o170000);

const typeOf = (objects: ObjectReader, oid: Oid): ObjectType | null =>
  orElse(null, () => objects.stat(oid).type, "object-missing");
