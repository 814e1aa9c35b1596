/**
 * Notices that a clone's remote has a new URL, which has a store of its own. Nothing shows whether the project was
 * renamed, or the clone now serves another one, so the user has to say.
 */
import { mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import * as z from "zod/mini";
import { AgentqError, attempt, orElse } from "../../../src/errors.ts";
import { readText } from "../../../src/git/files.ts";
import type { Repository } from "../../../src/git/repository/repository.ts";
import { replaceFileDurable } from "../../../src/platform/fs/durable.ts";
import { shellWord } from "../../../src/platform/process/shell-word.ts";
import { quoted } from "../../../src/queuefs/names.ts";
import { projectAt, projectStores, storeOf, urlOfRemote } from "../../../src/run/base/stores.ts";
import type { Context } from "../../context.ts";

const usesSchema = z.array(z.object({ remote: z.string(), url: z.string() }));
type Use = z.infer<typeof usesSchema>[number];

/** All worktrees of the clone share it. */
const pathOf = ({ commonDir }: Repository): string => join(commonDir, "agentq", "queue-urls");

const usesOf = (clone: Repository): Use[] =>
  attempt(() => usesSchema.parse(JSON.parse(readText(pathOf(clone)) ?? "[]"))) ?? [];

const hasRemote = ({ config }: Repository, remote: string): boolean =>
  config.get(`remote.${remote}.url`) !== undefined;

/** Null unless the call goes through a remote of a clone. */
function currentUse(context: Context): Use & { clone: Repository } | null {
  const { remote } = context;
  const clone = orElse(null, context.repositoryOrNull);
  const url = clone && urlOfRemote(clone, remote);
  return clone && url && hasRemote(clone, remote) ? { clone, remote, url } : null;
}

/** Records that the clone has used job queues under its remote's URL. A read-only git directory keeps nothing. */
export function recordUrl(context: Context): void {
  const current = currentUse(context);
  if (current === null) return;
  const { clone, remote, url } = current;
  const uses = usesOf(clone);
  if (uses.some((use) => use.remote === remote && use.url === url)) return;
  attempt(() => {
    mkdirSync(dirname(pathOf(clone)), { recursive: true });
    replaceFileDurable(pathOf(clone), JSON.stringify([{ remote, url }, ...uses]));
  });
}

/** The earlier URLs of the remote, and those of remotes that are gone. The latest comes first. */
export function formerUrls(context: Context): string[] {
  const current = currentUse(context);
  if (current === null) return [];
  const { clone, remote, url } = current;
  return usesOf(clone)
    .filter((use) => use.url !== url && (use.remote === remote || !hasRemote(clone, use.remote)))
    .map((use) => use.url);
}

/** The command that gives the project a new queue, even if another store has one of that name. */
export const createInOwnStore = (
  context: Context,
  project: string,
  queues: readonly string[],
): string =>
  queues.map((name) =>
    `agentq queue create ${shellWord(name)} --backend ${
      shellWord(`store:${storeOf(context, project)}`)
    }`
  ).join(" && ");

/** @param former one of `formerUrls`, under which the queues were used */
export function urlHasChanged(
  context: Context,
  queues: readonly string[],
  former: string,
): AgentqError {
  const { url } = currentUse(context)!;
  const project = projectAt(url);
  const folder = projectStores(context);
  const link = join(folder, `${projectAt(former)}=${project}`);
  return new AgentqError(
    "usage",
    `the queue ${
      quoted(queues.join(","))
    } belongs to ${former}, but this clone's remote is now ${url}`,
    {
      hint: [
        "Find out whether both URLs name one project. Run only its command, and try again:",
        `  The same project, which keeps its jobs: mkdir -p ${shellWord(folder)} && touch ${
          shellWord(link)
        }`,
        `  Another project, which starts empty: ${createInOwnStore(context, project, queues)}`,
      ].join("\n"),
      details: { queue: queues[0]! },
    },
  );
}
