/** The origins that the story runs against. */
import { git, tempDir } from "../helpers/git.ts";
import { startSshd } from "../helpers/git-servers.ts";
import { serveGit } from "../git/transport-http/server.ts";

export interface Origin {
  /** An empty repository whose default branch is main. */
  readonly url: string;
  /** The repository, if it is on this machine. */
  readonly dir?: string;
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

export async function disk(): Promise<Origin> {
  const dir = `${directoryWithOrigin()}/origin.git`;
  return { url: dir, dir };
}

export async function http(): Promise<Origin> {
  const root = directoryWithOrigin();
  const server = await serveGit(root, { cachesListings: true });
  return { url: `${server.url}/origin.git`, dir: `${root}/origin.git`, stop: server.close };
}

export async function ssh(): Promise<Origin> {
  const { user, port, ssh, stop } = await startSshd({ restricted: true });
  const { dir } = await disk();
  const url = `ssh://${user}@127.0.0.1:${port}${dir}`;
  return { url, dir, env: { GIT_SSH_COMMAND: ssh }, stop };
}
