/**
 * `requires` in `agentq.json` stops older landers. It also turns on the stops and defaults that came
 * with that version, so that a project's scripts see no change until its owner raises the number.
 */

/** Whether the settings require this version of agentq, or a later one. */
export function requiresAtLeast(
  { requires }: { readonly requires: string | null },
  version: "0.4" | "0.5",
): boolean {
  const [major = 0, minor = 0] = requires?.split(".").map(Number) ?? [];
  return major > 0 || minor >= Number(version.slice("0.".length));
}
