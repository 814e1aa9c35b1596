/** Handles ref updates that are visible but may not survive a power failure. */
import { dirname, join } from "node:path";
import { advice, hintOf } from "../../../advice/text.ts";
import { command } from "../../../advice/command.ts";
import { AgentqError } from "../../../errors.ts";
import { errnoOf } from "../../../platform/fs/durable.ts";
import { fsyncDirectory } from "../../objects/loose.ts";
import { refStorageAt } from "../../refs/ref-storage.ts";

/**
 * Reports a failed sync of a refs directory. Reading the refs again cannot show whether they are durable. Two errors
 * are ignored: a missing directory, which git removes when it packs refs, and a file system that cannot sync
 * directories.
 * @throws `commit-uncertain`
 */
export function throwIfUnsynced(commonDir: string, cause: unknown): void {
  const errno = errnoOf(cause);
  if (["ENOENT", "EINVAL", "ENOTSUP", "EOPNOTSUPP", "ENOSYS"].includes(errno ?? "")) return;
  throw new AgentqError(
    "commit-uncertain",
    `the refs of ${commonDir} can't be synced (${errno}): what was pushed may not survive a power cut`,
    {
      cause,
      ...hintOf(
        advice`Check the origin's disk, then run \`${
          command("status")
        }\` to see the current state.`,
      ),
      details: { path: commonDir, errno },
    },
  );
}

/** Makes the last move of `ref` durable, whoever made it. @throws `commit-uncertain` */
export function syncRef(commonDir: string, ref: string): void {
  const first = refStorageAt(commonDir) === "reftable" ? "reftable" : dirname(ref);
  for (let at = first; at !== dirname(at); at = dirname(at)) {
    try {
      fsyncDirectory(join(commonDir, at));
    } catch (cause) {
      throwIfUnsynced(commonDir, cause);
    }
  }
}
