/** A `pushurl` that makes `git push` fail. agentq reads the configuration as if that entry were absent (config.ts). */
import type { ConfigEntry } from "./config-file.ts";

/** No repository can lie below this path. Clones store it, so it must not change. */
const PREFIX = "/dev/null/agentq: ";

/** @param reason git prints it in its error, as a part of the path */
export const noPushSetting = (remote: string, reason: string): ConfigEntry => ({
  key: `remote.${remote}.pushurl`,
  value: PREFIX + reason,
});

export const isNoPushSetting = ({ key, value }: ConfigEntry): boolean =>
  key.endsWith(".pushurl") && value !== null && value.startsWith(PREFIX);
