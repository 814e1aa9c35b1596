/** Tells from a Django project's settings whether its tests can run on a lander. */
import type { Project } from "../project.ts";
import type { Unusable } from "./ecosystem.ts";

export const NEEDS_VARIABLES: Unusable = { reason: "its settings need environment variables" };

export function djangoObstacle({ read }: Project, paths: readonly string[]): Unusable | null {
  const settings = paths.filter((path) =>
    /(^|\/)settings(\/(base|common|__init__))?\.py$/.test(path)
  )
    .map(read).join("\n").replace(/^\s*#.*/gm, "");
  const withoutDefault =
    /environ\[[^\]]+\](?!\s*=[^=])|\b(env(\.\w+)?|config)\(\s*["']\w+["']\s*\)|SECRET_KEY\s*=\s*os\.[\w.]+\([^,)]+\)\s*$/m;
  if (withoutDefault.test(settings)) return NEEDS_VARIABLES;
  const server = /backends\.(postg|mysql|oracle)\w*|dj_database_url|env\.db\b/.exec(settings)?.[0];
  return server && !settings.includes("sqlite") ? { reason: `its settings use ${server}` } : null;
}
