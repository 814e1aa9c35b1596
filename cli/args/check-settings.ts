/** Doctor's checks of the settings in the environment and git config: invalid values, and names that nothing reads. */
import { type GitConfig, openConfig } from "../../src/git/config/config.ts";
import { resolveCommit } from "../../src/git/refs/revision.ts";
import { sharedRepositoryMode } from "../../src/git/repository/shared-repository.ts";
import { workTreeSettings } from "../../src/git/worktree/work-tree-settings.ts";
import { type FoundClone, toAgentqError } from "../../src/landing/client/call/context.ts";
import { checkRequest, queueNames } from "../../src/landing/client/commands/diagnosis.ts";
import type { DoctorDocument } from "../../src/landing/client/commands/schemas.ts";
import { closest } from "../../src/platform/closest.ts";
import { LANDING_COMMANDS } from "../specs/landing.ts";
import { COMMANDS } from "../specs/table.ts";
import { configured, environmentName, resolveFlags, sourceOf } from "./settings.ts";
import { type Flags, GLOBAL_FLAGS } from "./spec.ts";

type Check = DoctorDocument["checks"][number];

export function settingsChecks({ repository, config, problem }: FoundClone, given: Flags): Check[] {
  const settings = config ?? (problem ? null : openConfig({ repository: null }));
  const specs = LANDING_COMMANDS.filter(({ path }) => path[0] === "submit" || path[0] === "land")
    .flatMap(({ flags }) => flags ?? [])
    .concat(GLOBAL_FLAGS.filter(({ name }) => name === "branch" || name === "namespace"));
  const place = { namespace: "refs/weave", branch: "main" };
  const wrong = new Set<string>();
  // Check one setting at a time, so that the first error does not hide the others.
  for (const spec of specs) {
    let flags: Flags = {};
    try {
      flags = resolveFlags([spec], {}, (flag) => configured(settings, specs, flag));
      const { "verify-cmd": verifyCmd = null, title = null, drop = [] } = flags;
      checkRequest({ verifyCmd, title, drops: drop } as Parameters<typeof checkRequest>[0]);
      // Values from the command line are validated by doctor's check of the origin.
      if (spec.name in place && sourceOf(given, spec.name) !== null) {
        const { namespace, branch } = { ...place, ...flags };
        queueNames(namespace, branch);
      }
      if (repository && flags.candidate !== undefined) {
        resolveCommit(repository, String(flags.candidate));
      }
    } catch (error) {
      const source = sourceOf(flags, spec.name);
      const { message } = toAgentqError(error);
      wrong.add(source === null ? message : `${source}: ${message}`);
    }
  }
  try {
    if (repository && !problem) {
      workTreeSettings(repository.config);
      sharedRepositoryMode(repository.config);
      repository.config.getBoolean("submodule.recurse");
    }
  } catch (error) {
    wrong.add(toAgentqError(error).message);
  }
  const unread = unreadSettingsChecks(settings);
  if (wrong.size === 0) return unread;
  return [
    {
      name: "settings",
      status: "fail",
      message: [...wrong].join("; "),
      hint: "Correct or unset each of these settings.",
    },
    ...unread,
  ];
}

/** Secrets can be set only in the environment. They have no flag and no config key. */
const SECRETS = ["token", "redis-username", "redis-password", "redis-sentinel-password"];
/** Variables that agentq sets for a check or a worker's program. */
const SET_BY_AGENTQ = /^AGENTQ_(?:TICKET|TIP|QUEUE|MESSAGE_ID|ATTEMPT|JOB_CLONE|SLOT|SLOT_LOCK)$/;
/** A shorter name is within two edits of too many settings for a useful suggestion. */
const MIN_FUZZY_LENGTH = 4;

/** Warns about unknown `agentq.*` keys. Scripts have their own variables, so only likely typos of those count. */
function unreadSettingsChecks(config: GitConfig | null): Check[] {
  const names = [...GLOBAL_FLAGS, ...COMMANDS.flatMap(({ flags }) => flags ?? [])]
    .filter(({ argvOnly }) => !argvOnly).map(({ name }) => name);
  const inConfig = names.filter((name) => name !== "repo");
  const inEnvironment = [...names, ...SECRETS];
  const keys = new Set(
    inConfig.flatMap((name) => [`agentq.${name}`, `agentq.${name.replaceAll("-", "")}`]),
  );
  const variables = new Set(inEnvironment.map(environmentName));
  const unread = new Set<string>();
  for (const { key } of config?.entries() ?? []) {
    if (!key.startsWith("agentq.") || keys.has(key)) continue;
    const said = key.slice(key.lastIndexOf(".") + 1);
    const near = intendedName(said, inConfig);
    // A subsection can contain anything, including a URL with a password.
    const shown = /^[\w./-]+$/.test(key) ? key : `agentq.….${said}`;
    unread.add(`git config ${shown}${near ? ` (agentq.${near}?)` : ""}`);
  }
  for (const [name, value] of Object.entries(process.env)) {
    if (!value || !/^AGENTQ_\w+$/.test(name) || variables.has(name) || SET_BY_AGENTQ.test(name)) {
      continue;
    }
    const near = intendedName(
      name.slice("AGENTQ_".length).toLowerCase().replaceAll("_", "-"),
      inEnvironment,
    );
    if (near) unread.add(`${name} (${environmentName(near)}?)`);
  }
  if (unread.size === 0) return [];
  return [
    {
      name: "unread-settings",
      status: "warn",
      message: `unknown settings: ${[...unread].join(", ")}`,
      hint:
        "Correct or unset them. Settings are named after the flags that agentq help COMMAND lists.",
    },
  ];
}

const intendedName = (said: string, names: readonly string[]): string | undefined =>
  names.find((name) => name === said) ?? names.find((name) => name.startsWith(`${said}-`)) ??
    (said.length >= MIN_FUZZY_LENGTH ? closest(said, names) : undefined);
