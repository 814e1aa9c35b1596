/** The client of the landing queue, whose `status` and `report` also know the jobs of `run`. */
import type { JobReader } from "../landing/client/call/options.ts";
import {
  type Client,
  type ClientOptions,
  openClient as openLandingClient,
} from "../landing/client/commands/mod.ts";

export const readJobs: JobReader = async (context, branch, scope) =>
  await (await import("./show/overview.ts")).jobsOf(context, branch, scope);

/**
 * Opens a client for the landing queue. It does not contact the origin yet.
 *
 * @example
 * ```ts
 * import { openClient } from "agentq";
 *
 * const client = await openClient({ repo: "/work/app" });
 * const result = await client.submit({ verifyCmd: "npm test" });
 * console.log(result.outcome, result.landed);
 * await client.close();
 * ```
 * @throws `usage`, `not-a-repository`
 */
export function openClient(options: ClientOptions = {}): Promise<Client> {
  return openLandingClient(options, readJobs);
}
