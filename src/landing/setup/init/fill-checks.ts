/** Adds checks to an `agentq.json` that has none. Its comments and its other settings stay. */
import { Buffer } from "node:buffer";
import { parse } from "jsonc-parser";
import { isAgentqError } from "../../../errors.ts";
import { decodeSavedText } from "../../../platform/text.ts";
import { parseBranchConfig } from "../../settings/branch-config.ts";
import type { InitialSettings } from "./initial-settings.ts";
import type { Layout } from "./layout.ts";
import { withSettings } from "./settings-text.ts";

/** Returns the new text, or null if the file has checks already or would not be valid. */
export function withChecks(
  bytes: Uint8Array,
  { requires, install, cache, verify }: InitialSettings,
  layout: Layout,
): string | null {
  try {
    const { checks, hosted, setup } = parseBranchConfig(bytes);
    let text = decodeSavedText(bytes);
    if (checks.length > 0 || hosted !== null) return null;
    const own = parse(text);
    const added = {
      ...(install && !setup && { requires, install }),
      cache: own.cache ? undefined : cache,
      verify,
    };
    text = withSettings(text, added, layout);
    // With an object in `verify`, settings that were ignored so far can be errors.
    return parseBranchConfig(Buffer.from(text)).checks.length > 0 ? text : null;
  } catch (error) {
    if (isAgentqError(error, "pins-invalid")) return null;
    throw error;
  }
}
