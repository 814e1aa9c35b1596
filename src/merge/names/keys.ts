/** Decides whether a key of a JSON or TOML file is independent of its neighbours. */
import { claimsOf, type Identity } from "./outline.ts";

/** Objects whose keys are commonly tried or applied in their order. */
const ORDERED =
  /^(exports|imports|typesVersions|alias|plugins|middlewares?|routes|rewrites|redirects|steps|stages|migrations)$/;
/** A glob, a regular expression or a route. Several of them can match, and then their order decides. */
const PATTERN = /[*^|\\]|^\/|\$$/;
/** Two packages often have the same version, in a manifest or in a lock file. */
const DEPENDENCIES = /dependencies$|^require(-dev)?$|^node_modules\//i;

/**
 * A key with a number is a constant. A string may be an id too, so the key claims it.
 * @param path the keys that lead from the top of the file to `value`
 */
export function keyIdentity(key: string, path: readonly string[], value: unknown): Identity {
  const claims = claimsOf(key);
  let isIndependent = true;
  const pending = [{ path, value }];
  for (const { path, value } of pending) {
    if (path.some((name) => DEPENDENCIES.test(name))) continue;
    const isNumber = typeof value === "number" || typeof value === "bigint";
    if (isNumber || path.some((name) => ORDERED.test(name) || PATTERN.test(name))) {
      isIndependent = false;
    } else if (typeof value === "string") claims.push(`value ${value}`);
    else {
      for (const [name, inner] of Object.entries(value ?? {})) {
        pending.push({ path: [...path, name], value: inner });
      }
    }
  }
  return { kind: isIndependent ? "member" : "statement", key, claims };
}
