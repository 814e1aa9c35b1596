/** Reads a remote's settings again after a 401, because a token in its URL or its headers may have been renewed. */
import { isAgentqError } from "../../../errors.ts";
import type { GitConfig } from "../../config/config.ts";
import { parseRemoteUrl } from "../remote.ts";
import type { ConnectOptions } from "./connect.ts";

export interface RemoteSettings {
  readonly url: URL;
  readonly config: GitConfig;
}

/**
 * Returns the current configuration, and `url` with the current login. If the remote is gone or has moved to another
 * server, the first settings stay, because the new ones are not meant for this server.
 */
export function rereadSettings(url: URL, options: ConnectOptions): RemoteSettings {
  const { urlIn = () => url.href, base, env } = options;
  const first = { url, config: options.config };
  const config = options.config.reread?.();
  if (!config) return first;
  try {
    const location = parseRemoteUrl(urlIn(config), base, env);
    if (location.kind !== "http" || location.url.origin !== url.origin) {
      // The API of an ssh remote, or the target of a redirect, never had the URL's login.
      return urlIn(config) === urlIn(first.config) ? { url, config } : first;
    }
    const { username, password } = location.url;
    return { url: Object.assign(new URL(url), { username, password }), config };
  } catch (error) {
    if (!isAgentqError(error)) throw error;
    return first;
  }
}
