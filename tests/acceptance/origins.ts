/** The origins that the story runs against. */
import { git, tempDir } from "../helpers/git.ts";
import { startSshd } from "../helpers/git-servers.ts";
import { serveGit } from "../git/transport-http/server.ts";

export interface Origin {
  /** An empty repository whose default branch is main. */
  readonly url: string;
  /** What git and agentq need to reach it. */
  readonly env?: Record<string, string>;
  /** Called once main has its first commit, before `init`. A host can protect the branch here. */
  onSeeded?(): Promise<void>;
  /** The address for a direct push, if `url` is not allowed to make one. */
  readonly directUrl?: string;
  stop?(): Promise<void>;
}

function directoryWithOrigin(): string {
  const root = tempDir();
  git(root, "init", "-q", "--bare", "-b", "main", "origin.git");
  return root;
}

export const disk = async (): Promise<Origin> => ({ url: `${directoryWithOrigin()}/origin.git` });

export async function http(): Promise<Origin> {
  const server = await serveGit(directoryWithOrigin());
  return { url: `${server.url}/origin.git`, stop: server.close };
}

export async function ssh(): Promise<Origin> {
  const { user, port, ssh, stop } = await startSshd({ restricted: true });
  const url = `ssh://${user}@127.0.0.1:${port}${directoryWithOrigin()}/origin.git`;
  return { url, env: { GIT_SSH_COMMAND: ssh }, stop };
}
