/** Decides whether two names or URLs mean the same origin. */
import { existsSync } from "node:fs";
import { orElse } from "../../../errors.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import { originUrl } from "../../../git/transport/origin.ts";
import { parseRemoteUrl } from "../../../git/transport/remote.ts";
import { withoutLinks } from "../../../platform/fs/directory.ts";

/** Whether `remote`, a name or URL, resolves in `clone` to the origin at `url`. */
export function leadsTo(clone: Repository, remote: string, url: string): boolean {
  return orElse(false, () => isSameOrigin(originUrl(clone, remote), url));
}

/**
 * Compares two origins. A path, a link to it and its `file://` URL are equal. Web URLs may differ in a final
 * slash, the host's case and the default port, but `…/o` and `…/o.git` are different origins.
 */
export function isSameOrigin(a: string, b: string): boolean {
  if (a === b) return true;
  const place = placeOfUrl(a);
  return place !== null && place === placeOfUrl(b);
}

/** Normalises a URL: a local path with its symlinks resolved, or a canonical HTTP URL. Null for any other kind. */
export function placeOfUrl(url: string): string | null {
  try {
    const location = parseRemoteUrl(url, "/");
    if (location.kind === "http") {
      const { protocol, host, pathname, search } = location.url;
      return `${protocol}//${host}${pathname.replace(/\/+$/, "")}${search}`;
    }
    if (location.kind !== "file") return null;
    // As in git, `repository` means `repository.git` if only the latter exists.
    const { path } = location;
    return withoutLinks(!existsSync(path) && existsSync(`${path}.git`) ? `${path}.git` : path);
  } catch {
    return null;
  }
}
