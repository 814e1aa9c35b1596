/** Reads Codex's own files for the permission profile that its owner has chosen. */
import fs from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { parse } from "smol-toml";
import { AgentqError, attempt } from "../../../errors.ts";
import { shellWord } from "../../../platform/process/shell-word.ts";
import type { Env } from "../../../secrets/variables.ts";

const SYSTEM_CONFIG = "/etc/codex/config.toml";
const PROJECT_CONFIG = ".codex/config.toml";
const CHOOSES_SANDBOX =
  /sandbox_mode|default_permissions|(?:^| )(?:-s|--sandbox|--ignore-user-config)/;
/** It names a further file of the owner's, which is read last. */
const LAYER = /(?:^| )(?:-p|--profile)[ =]?(\S+)/;

export const codexHome = (env: Env): string => env.CODEX_HOME ?? join(homedir(), ".codex");

/** Undefined if the file cannot be parsed. */
function configAt(path: string): Record<string, unknown> | undefined {
  const bytes = attempt(() => fs.readFileSync(path));
  return attempt(() => parse(new TextDecoder().decode(bytes), { integersAsBigInt: true }));
}

/**
 * The setting that selects the owner's profile, or undefined if there is none, or if `words` choose the sandbox.
 * Any `sandbox_mode` turns profiles off. Without either setting on the command line, the project's file would choose.
 * @param words the user's arguments for Codex
 * @throws `command-not-started` if the project has profiles too, because Codex merges those with the same name
 */
export function profileSetting(
  project: string,
  env: Env,
  words: readonly string[],
): string | undefined {
  const line = words.join(" ");
  if (CHOOSES_SANDBOX.test(line)) return undefined;
  const layer = LAYER.exec(line)?.[1];
  const own = [...layer ? [`${layer}.config.toml`] : [], "config.toml"];
  const profile = [...own.map((file) => join(codexHome(env), file)), SYSTEM_CONFIG]
    .map((path) => configAt(path)?.default_permissions).find((name) => name !== undefined);
  // The built-in profiles begin with a colon, and deny no path.
  if (typeof profile !== "string" || profile.startsWith(":")) return undefined;
  const setting = `default_permissions=${JSON.stringify(profile)}`;
  const shared = configAt(join(project, PROJECT_CONFIG));
  if (shared !== undefined && shared.permissions === undefined) return setting;
  throw new AgentqError(
    "command-not-started",
    `codex was not started, because the project's ${PROJECT_CONFIG} could widen your permission profile`,
    {
      hint: `Read its [permissions]. To accept them, add \`-c ${
        shellWord(setting)
      }\` after \`--\`.`,
    },
  );
}
