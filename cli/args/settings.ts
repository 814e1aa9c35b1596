/**
 * Resolves settings. The order of precedence is flag, environment variable, git config, default. Each value is
 * validated by its flag's kind, and an error names the source of the value.
 */
import { AgentqError } from "../../src/errors.ts";
import type { GitConfig } from "../../src/git/config/config.ts";
import { withHome } from "../../src/platform/fs/directory.ts";
import type { Flags, FlagSpec } from "./spec.ts";

/** `verify-cmd` → `AGENTQ_VERIFY_CMD`. */
export function environmentName(flag: string): string {
  return `AGENTQ_${flag.toUpperCase().replaceAll("-", "_")}`;
}

const BOOLEAN_WORDS: Readonly<Record<string, boolean>> = {
  "true": true,
  "yes": true,
  "on": true,
  "1": true,
  "false": false,
  "no": false,
  "off": false,
  "0": false,
  "": false,
};

/** True for a boolean setting that is set and on, wherever it comes from. */
export function saysYes(given: string | undefined): boolean {
  return given !== undefined && BOOLEAN_WORDS[given.toLowerCase()] === true;
}

/** Each returns what is wrong with a value, or null. They run on every command, so they avoid a schema library. */
const problem = {
  text: (given: string) => given.includes("\0") ? "contains a NUL character" : null,
  seconds: (given: string) =>
    /^(?=.)\d{0,15}(\.\d{1,9})?$/.test(given) ? null : "is not a number of seconds",
  integer: (given: string) => /^\d{1,15}$/.test(given) ? null : "is not a whole number",
};

/** Converts `given` to the flag's type. `source` names it in errors (`--poll`, `AGENTQ_POLL`). */
function convert(spec: FlagSpec, given: string, source: string): string | number | boolean {
  const refuse = (what: string): never => {
    throw new AgentqError("usage", `${source}: ${JSON.stringify(given.slice(0, 200))} ${what}`);
  };
  if (spec.kind === "boolean") {
    const value = BOOLEAN_WORDS[given.toLowerCase()];
    return value ?? refuse("is neither true nor false");
  }
  if (spec.orTask && /^t\d+$/.test(given)) return given;
  const wrong = problem[spec.kind === "path" ? "text" : spec.kind](given);
  if (wrong !== null) return refuse(wrong);
  if (spec.multiple && given === "") return refuse("is empty");
  if (spec.kind === "text") return given;
  if (spec.kind === "path") return given === "" ? refuse("is empty") : withHome(given);
  const number = Number(given);
  if (spec.min !== undefined && number < spec.min) return refuse(`is less than ${spec.min}`);
  return number;
}

/** The values of `agentq.<flag>`, written with or without its hyphens. */
export function configured(
  config: GitConfig | null,
  specs: readonly FlagSpec[],
  flag: string,
): string[] {
  if (config === null) return [];
  // As in git, a key without a value means true.
  const isBoolean = specs.some(({ name, kind }) => name === flag && kind === "boolean");
  const valuesOf = (key: string): string[] =>
    isBoolean
      ? config.entries().filter((one) => one.key === key).map(({ value }) => value ?? "true")
      : config.getAll(key);
  const values = valuesOf(`agentq.${flag}`);
  return values.length > 0 ? values : valuesOf(`agentq.${flag.replaceAll("-", "")}`);
}

/** The source of each flag that was not set on the command line. It is null if nothing has set the flag. */
const sources = new WeakMap<Flags, ReadonlyMap<string, string | null>>();

/** Whether the flag has its default because nothing has set it. */
export const isDefaulted = (flags: Flags, flag: string): boolean =>
  sources.get(flags)?.get(flag) === null;

/** Where a flag was set (`AGENTQ_POLL`, `git config agentq.poll`). Null for the command line or a default. */
export function sourceOf(flags: Flags, flag: string): string | null {
  return sources.get(flags)?.get(flag) ?? null;
}

/**
 * Resolves every flag of a command.
 *
 * @param given values from the command line, as the parser left them
 * @param config returns the values of `agentq.<flag>` in git config, of which the last wins. It is called only for
 * flags that are not set otherwise.
 */
export function resolveFlags(
  specs: readonly FlagSpec[],
  given: Readonly<Record<string, unknown>>,
  config: (flag: string) => readonly string[],
): Flags {
  const flags: Record<string, Flags[string]> = {};
  const found = new Map<string, string | null>();
  sources.set(flags, found);
  for (const spec of specs) {
    const { name } = spec;
    const value = given[name] as string | string[] | boolean | undefined;
    if (typeof value === "boolean") flags[name] = value;
    else if (value !== undefined) flags[name] = settled(spec, [value].flat(), `--${name}`);
    else {
      const setting = spec.argvOnly ? null : settingOf(spec, config);
      found.set(name, setting?.source ?? null);
      if (setting) flags[name] = settled(spec, setting.values, setting.source);
      else if (spec.default !== undefined) flags[name] = convert(spec, spec.default, name);
    }
  }
  return flags;
}

/** The values in the environment, or else in git config. */
function settingOf(
  { name, multiple }: FlagSpec,
  config: (flag: string) => readonly string[],
): { values: readonly string[]; source: string } | null {
  const variable = environmentName(name);
  const text = process.env[variable] ?? "";
  // As in git, an empty variable counts as unset.
  const values = (multiple ? text.split("\n") : [text]).filter((value) => value !== "");
  if (values.length > 0) return { values, source: variable };
  const stored = name === "repo" ? [] : config(name);
  return stored.length > 0 ? { values: stored, source: `git config agentq.${name}` } : null;
}

/** Takes all values for a list flag, and otherwise the last one. */
function settled(spec: FlagSpec, values: readonly string[], source: string): Flags[string] {
  return spec.multiple
    ? values.map((one) => String(convert(spec, one, source)))
    : convert(spec, values.at(-1)!, source);
}
