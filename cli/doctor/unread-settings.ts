/** Settings that nothing reads: with `agentq.verify` for `agentq.verify-cmd`, tickets land unchecked. */
import type { GitConfig } from "../../src/git/config.ts";
import { type Check, check } from "../../src/landing/doctor-check.ts";
import { closest } from "../../src/platform/closest.ts";
import { environmentName } from "../settings.ts";
import { GLOBAL_FLAGS } from "../spec.ts";
import { COMMANDS } from "../table.ts";

/** Variables that are no flag's: secrets, and what a check or a worker's program is told. */
const OF_NO_FLAG = /^AGENTQ_(?:TOKEN|TICKET|TIP|QUEUE|MESSAGE_ID|ATTEMPT)$/;
/** A shorter name is two edits from too many others. */
const TELLING = 5;

/** Every unknown `agentq.*` key; of variables, which scripts have of their own too, those that are nearly a setting's. */
export function unreadSettingsChecks(config: GitConfig | null): Check[] {
  const names = [...GLOBAL_FLAGS, ...COMMANDS.flatMap(({ flags }) => flags ?? [])]
    .filter(({ argvOnly }) => !argvOnly).map(({ name }) => name);
  const meant = (said: string) =>
    names.find((name) => name.startsWith(`${said}-`)) ??
      (said.length >= TELLING ? closest(said, names) : undefined);
  const keys = new Set(names.flatMap((name) => [name, name.replaceAll("-", "")]));
  const variables = new Set(names.map(environmentName));
  const unread = new Set<string>();
  for (const { key } of config?.entries() ?? []) {
    const said = key.slice("agentq.".length);
    // A subsection may hold anything, a url with its password too.
    if (!/^agentq\.[^.]+$/.test(key) || keys.has(said)) continue;
    const near = meant(said);
    unread.add(`git config ${key}${near ? ` (agentq.${near}?)` : ""}`);
  }
  for (const [name, value] of Object.entries(process.env)) {
    if (!value || !/^AGENTQ_\w+$/.test(name) || variables.has(name) || OF_NO_FLAG.test(name)) {
      continue;
    }
    const near = meant(name.slice("AGENTQ_".length).toLowerCase().replaceAll("_", "-"));
    if (near) unread.add(`${name} (${environmentName(near)}?)`);
  }
  if (unread.size === 0) return [];
  return [
    check(
      "unread-settings",
      "warn",
      `nothing reads ${[...unread].join(", ")}`,
      "A setting is named like its flag (agentq help COMMAND): correct or unset each of these.",
    ),
  ];
}
