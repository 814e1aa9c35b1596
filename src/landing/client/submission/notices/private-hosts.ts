/** A package manager records the address of a registry proxy in its lock file, and other machines may not reach that. */
import { orElse } from "../../../../errors.ts";
import { treeOf } from "../../../../git/objects/commit.ts";
import { quotePath } from "../../../../git/paths/path-quote.ts";
import { isFileMode } from "../../../../git/objects/tree.ts";
import type { Oid } from "../../../../git/types.ts";
import { isLockFile } from "../../../../merge/gate/exemptions.ts";
import { treePaths } from "../../../../merge/tree-paths.ts";
import type { Notice } from "../../../clone/enqueue/unlanded-secrets.ts";
import { findingId } from "../../../clone/guard/suspects.ts";
import { readText } from "../../../clone/guard/findings.ts";
import type { Submission } from "./types.ts";

/** Captures the host and the port, and never a login. */
const URL_HOST =
  /(?:https?|ssh|git):\/\/(?:[^\s"'/]{0,4096}@)?(\[[\da-f:.]{2,45}\]|[\w.-]{1,253})(:\d{1,5})?/gi;

const PRIVATE_HOSTS: readonly RegExp[] = [
  // A name without a domain, such as localhost or a container's.
  /^[\w-]+$/,
  /\.(?:localhost|localdomain|local|internal|lan|home\.arpa)$/,
  /^(?:0|10|127)(?:\.\d+){3}$/,
  /^(?:192\.168|169\.254|172\.(?:1[6-9]|2\d|3[01]))(?:\.\d+){2}$/,
  // The shared address space of RFC 6598, which VPNs use.
  /^100\.(?:6[4-9]|[7-9]\d|1[01]\d|12[0-7])(?:\.\d+){2}$/,
  /^\[(?:::1?\]|f[cd][\da-f]{2}:|fe[89ab][\da-f]:)/,
];

/** The files in which a project names its registries. */
const REGISTRY_SETTINGS: readonly string[] = [
  ".npmrc",
  ".yarnrc",
  ".yarnrc.yml",
  "bunfig.toml",
  "uv.toml",
  "pyproject.toml",
  "Pipfile",
  "Gemfile",
];
/** The lines of those files that name one. */
const REGISTRY_LINE = /^\s*(?:\S*registry\w*|url|\S*index-url|source)\b.*/gim;

/** The loopback and private hosts of the URLs in a text, each with its port. */
export function privateHostsIn(text: string): string[] {
  const hosts = new Map<string, string>();
  for (const [, name, port = ""] of text.matchAll(URL_HOST)) hosts.set(name + port, name!);
  return [...hosts]
    .filter(([, name]) => PRIVATE_HOSTS.some((pattern) => pattern.test(name.toLowerCase())))
    .map(([host]) => host.toLowerCase());
}

export function privateHosts({ objects, tip, files }: Submission): Notice[] {
  const textOf = (blob: Oid | null): string => blob && readText(objects, blob)?.text || "";
  const hostsOf = (blob: Oid | null): string[] => privateHostsIn(textOf(blob));
  function onBranch(path: string): Oid | null {
    const version = tip && orElse(null, () => treePaths(objects).at(treeOf(objects, tip), path));
    return version && isFileMode(version.mode) ? version.oid : null;
  }
  /** The hosts that the team already installs from. */
  function hostsOfBranch(lockFile: string): string[] {
    const names = tip
      ? orElse([], () => [...treePaths(objects).entries(treeOf(objects, tip)).keys()])
      : [];
    const folder = lockFile.replace(/[^/]*$/, "");
    const settings = REGISTRY_SETTINGS.flatMap((name) => [name, folder + name]);
    const lines = settings.flatMap((path) => textOf(onBranch(path)).match(REGISTRY_LINE) ?? []);
    const locked = names.filter(isLockFile).flatMap((path) => hostsOf(onBranch(path)));
    return [...locked, ...privateHostsIn(lines.join("\n"))];
  }
  return files.filter(({ path }) => isLockFile(path)).flatMap(({ path, before, after }) => {
    const named = hostsOf(after);
    if (named.length === 0) return [];
    const known = new Set([...hostsOf(before), ...hostsOf(onBranch(path)), ...hostsOfBranch(path)]);
    return named.filter((host) => !known.has(host)).map((host) => ({
      id: findingId("host", path, host),
      path,
      problem: `${quotePath(path)} names ${host}, which other machines may not reach`,
      remedy: "Put the registry's public address there, amend the commit, and submit again.",
      condition: "every machine that installs the project can reach that host",
    }));
  });
}
