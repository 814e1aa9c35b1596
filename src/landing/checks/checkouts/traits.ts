/** The conditions under which a setup has run, in a form that can say what has changed since. */
import * as z from "zod/mini";
import { hash } from "../../../platform/hash.ts";

/** A digest of each condition, by its name in messages. No value is stored, because it might be a secret. */
export type Traits = Readonly<Record<string, string>>;

export const traitsSchema = z.record(z.string(), z.string());

export const digestOf = (...parts: readonly unknown[]): string =>
  hash("sha256", JSON.stringify(parts)).slice(0, 32);

/** The names of the traits that differ, or that only one side has. */
export function differences(before: Traits, now: Traits): string[] {
  return Object.keys({ ...now, ...before }).filter((name) => before[name] !== now[name]);
}

const MAX_NAMED = 3;

/** For example, `the user and the variable PATH have changed`. */
export function describeChanges(names: readonly string[]): string {
  if (names.length === 1) return `${names[0]} has changed`;
  const more = names.length - MAX_NAMED;
  const all = more > 0 ? [...names.slice(0, MAX_NAMED), `${more} more`] : names;
  return `${all.slice(0, -1).join(", ")} and ${all.at(-1)} have changed`;
}
