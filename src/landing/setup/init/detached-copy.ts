/** Recognizes what cloud agents often get: a copy of a project that uses agentq, without its remote. */
import fs from "node:fs";
import { isAgentqError } from "../../../errors.ts";
import { treeOf } from "../../../git/objects/commit.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import { PULL_REQUEST_ROUTE } from "../../queue/chain/pull-request-route.ts";
import { branchConfigEntry, CONFIG_FILE } from "../../settings/branch-config.ts";
import { localOriginPath } from "./local-origin.ts";

export const DETACHED_COPY_ADVICE: string =
  `This clone has a committed ${CONFIG_FILE} but came without a remote, so the project's queue is probably elsewhere. ` +
  "If you can reach it, pass --remote URL. Otherwise, as in a cloud sandbox, commit your work and hand it back on your own branch. " +
  PULL_REQUEST_ROUTE;

export function isDetachedCopy(repository: Repository): boolean {
  const { config, objects } = repository;
  if (config.subsections("remote").some((name) => config.get(`remote.${name}.url`))) return false;
  if (fs.existsSync(localOriginPath(repository))) return false;
  try {
    const { oid } = repository.head();
    return oid !== null &&
      branchConfigEntry(objects, treeOf(objects, oid)) !== null;
  } catch (error) {
    // Other commands report a damaged clone.
    if (!isAgentqError(error)) throw error;
    return false;
  }
}
