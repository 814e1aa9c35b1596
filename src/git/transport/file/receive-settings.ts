/**
 * Validates the settings that git's receive-pack and its unpacker read at startup. An invalid value makes them
 * reject every push. The list was found by testing git 2.39. It omits display settings, and those for which
 * newer versions accept more values.
 */
import { AgentqError } from "../../../errors.ts";
import type { GitConfig } from "../../config/config.ts";
import { parseBigInteger, parseBoolean } from "../../config/config-file.ts";

interface Kind {
  /** Whether git accepts the value. Null is a key without `=`. */
  readonly takes: (value: string | null) => boolean;
  /** The description that follows "which is not" in the error. */
  readonly what: string;
}

const between = (least: bigint, most: bigint, what: string): Kind => ({
  takes: (value) => {
    const number = parseBigInteger(value ?? "");
    return number !== undefined && number >= least && number <= most;
  },
  what,
});
const within = (most: bigint, what: string) => between(-most, most, what);

const BOOLEAN: Kind = { takes: (value) => parseBoolean(value) !== undefined, what: "a boolean" };
const INT = within(2n ** 31n - 1n, "a number (of 32 bits)");
const INT64 = within(2n ** 63n - 1n, "a number");
const SIZE: Kind = {
  takes: (value) => !value?.includes("-") && between(0n, 2n ** 64n - 1n, "").takes(value),
  what: "a size",
};
const COMPRESSION = between(-1n, 9n, "a compression level (-1 to 9)");
const or = (words: readonly string[], others: string): Kind => ({
  takes: (value) => words.includes(value?.toLowerCase() ?? "") || BOOLEAN.takes(value),
  what: others,
});
const DENY = or(
  ["ignore", "warn", "refuse", "updateinstead"],
  "refuse, warn, ignore, updateInstead or a boolean",
);

/** Every value of these keys must be valid, even an overridden one. */
const EACH: ReadonlyMap<string, Kind> = table({
  "receive.denydeletes receive.denynonfastforwards receive.fsckobjects receive.shallowupdate receive.autogc":
    BOOLEAN,
  "receive.updateserverinfo receive.advertiseatomic receive.advertisepushoptions": BOOLEAN,
  "receive.denycurrentbranch receive.denydeletecurrent": DENY,
  "receive.unpacklimit receive.keepalive transfer.unpacklimit": INT,
  "receive.maxinputsize": INT64,
  "receive.certnonceslop": SIZE,
  "transfer.fsckobjects transfer.advertisesid": BOOLEAN,
  "core.bare core.filemode core.ignorecase core.ignorestat core.precomposeunicode core.prefersymlinkrefs":
    BOOLEAN,
  "core.preloadindex core.protecthfs core.protectntfs core.quotepath core.sparsecheckout": BOOLEAN,
  "core.sparsecheckoutcone core.symlinks core.trustctime core.usereplacerefs core.warnambiguousrefs":
    BOOLEAN,
  "core.logallrefupdates": or(["always"], "a boolean or always"),
  "core.autocrlf": or(["input"], "a boolean or input"),
  "core.safecrlf": or(["warn"], "a boolean or warn"),
  "core.bigfilethreshold core.deltabasecachelimit core.packedgitlimit core.packedgitwindowsize":
    SIZE,
  "core.compression core.loosecompression pack.compression": COMPRESSION,
  "pack.packsizelimit": SIZE,
});

/** Only the last value of these keys is checked. */
const LAST: ReadonlyMap<string, Kind> = table({
  "core.filesreflocktimeout": INT,
  "core.commitgraph core.multipackindex feature.experimental feature.manyfiles": BOOLEAN,
  "fetch.writecommitgraph gc.writecommitgraph index.sparse pack.usesparse": BOOLEAN,
  "index.version": INT,
});

function table(kinds: Readonly<Record<string, Kind>>): Map<string, Kind> {
  return new Map(
    Object.entries(kinds).flatMap(([keys, kind]) =>
      keys.split(" ").map((key) => [key, kind] as const)
    ),
  );
}

/** @throws `config-invalid` for a setting that git's receive-pack rejects too */
export function checkReceiveSettings(config: GitConfig): void {
  const last = new Map<string, string | null>();
  for (const { key, value, level } of config.entries()) {
    // The client's `git -c` settings do not reach receive-pack.
    if (level === "command") continue;
    check(key, value, EACH.get(key));
    if (LAST.has(key)) last.set(key, value);
  }
  for (const [key, value] of last) check(key, value, LAST.get(key));
}

function check(key: string, value: string | null, kind: Kind | undefined): void {
  if (kind === undefined || kind.takes(value)) return;
  const found = value === null ? "has no value" : `is ${JSON.stringify(value)}`;
  throw new AgentqError(
    "config-invalid",
    `The origin's ${key} ${found}, which is not ${kind.what}.`,
    {
      details: { key },
    },
  );
}

/** `receive.maxInputSize`, or null for no limit. As in git, a negative limit rejects every pack. */
export function maxInputSize(config: GitConfig): number | null {
  const limit = parseBigInteger(config.get("receive.maxInputSize") ?? "") ?? 0n;
  return limit === 0n ? null : Number(limit);
}

/** How to treat a push to a checked-out branch (`receive.denyCurrentBranch`). */
export function denyCurrentBranch(config: GitConfig): "refuse" | "ignore" | "updateInstead" {
  const value = config.entries().findLast(({ key }) => key === "receive.denycurrentbranch")?.value;
  const word = value?.toLowerCase();
  if (word === "updateinstead") return "updateInstead";
  if (word === "ignore" || word === "warn") return "ignore";
  // A key without `=` means true. Both true and an unset key mean "refuse".
  return value !== undefined && parseBoolean(value) === false ? "ignore" : "refuse";
}
