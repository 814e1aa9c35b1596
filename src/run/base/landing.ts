/** The landing queue of a job, for the calls that need no clone of the job. */
import { attempt, isAgentqError } from "../../errors.ts";
import type { Origin } from "../../git/types.ts";
import { type Context, repositoryOpener } from "../../landing/client/call/context.ts";
import type { ClientOptions } from "../../landing/client/call/options.ts";
import { createClient } from "../../landing/client/commands/mod.ts";
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import { sourceOf, type UseClient, withContext } from "./source.ts";
import type { Target } from "./records.ts";
import { projectAt, sameProjects } from "./stores.ts";

export interface Landing {
  readonly use: UseClient;
  withOrigin<T>(use: (origin: Origin) => Promise<T>): Promise<T>;
}

export const taskOrNull = ({ use }: Landing, key: string): Promise<TaskStatusDocument | null> =>
  use((client) => client.task({ key })).catch((error) =>
    isAgentqError(error, "task-unknown") ? null : Promise.reject(error)
  );

/** Opens `target` with the caller's login. Whatever it does not name comes from the caller's settings. */
export async function withLanding<T>(
  settings: ClientOptions,
  { url, ...queue }: Partial<Target>,
  work: (landing: Landing, context: Context) => Promise<T>,
): Promise<T> {
  // The caller's remote may have a password, which no record stores, or may be the project's new URL.
  const callers = await withContext(
    settings,
    (context) => attempt(() => sameProjects(context, projectAt(sourceOf(context).url))),
  );
  const options = {
    ...settings,
    ...queue,
    ...url !== undefined && !callers?.includes(projectAt(url)) && { remote: url },
  };
  const opener = repositoryOpener(settings.repo);
  return await withContext(options, (context) =>
    work({
      use: (call) => call(createClient(options, opener)),
      withOrigin: async (use) => use(await context.origin()),
    }, context), opener);
}
