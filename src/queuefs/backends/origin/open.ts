/** Resolves the address `origin:[URL]`, with the remotes and credentials of the caller's clone if there is one. */
import process from "node:process";
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { openConfig } from "../../../git/config/config.ts";
import { openRepository, type Repository } from "../../../git/repository/repository.ts";
import { openOrigin } from "../../../git/transport/origin.ts";
import { secretsIn } from "../../../secrets/known-secrets.ts";
import type { QueueBackend } from "../../contract.ts";
import type { OpenOptions } from "../../open.ts";
import { originBackend } from "./backend.ts";

/** @param address a URL, the name of a remote, or "" for the remote `origin` */
export async function openOriginBackend(
  address: string,
  options: OpenOptions,
): Promise<QueueBackend> {
  const { env = process.env, namespace, signal, repository = surroundingClone() } = options;
  const remote = address || "origin";
  const config = repository?.config ?? openConfig({ repository: null, env });
  const origin = await openOrigin(remote, { repository, config, env }).catch((cause) => {
    if (repository || !isAgentqError(cause, "remote-unknown")) throw cause;
    throw new AgentqError("usage", "outside a clone, origin: needs a URL after the colon", {
      cause,
      hint: "Run inside a clone, or use the backend origin:URL.",
    });
  });
  const secrets = secretsIn(env, [...config.entries(), { key: "agentq.remote", value: remote }]);
  return originBackend(origin, {
    namespace,
    secrets,
    signal,
    stateDirectory: options.stateDirectory,
  });
}

function surroundingClone(): Repository | null {
  try {
    return openRepository(".");
  } catch (error) {
    if (isAgentqError(error, "not-a-repository")) return null;
    throw error;
  }
}
