/** Chooses a remote when the user has named none. */
import type { Repository } from "./repository.ts";

/** The remote that git's configuration names for pushing a local branch. `local` is a full ref name. */
export function configuredPushRemote({ config }: Repository, local: string | null): string | null {
  const ofBranch = (key: string): string | null =>
    local && config.get(`branch.${local.replace(/^refs\/heads\//, "")}.${key}`);
  const remote = ofBranch("pushRemote") || config.get("remote.pushDefault") || ofBranch("remote");
  // A dot stands for the clone itself.
  return remote && remote !== "." ? remote : null;
}

/** `origin` if the clone has it, and otherwise the remote of `git push`. */
export function defaultRemote(repository: Repository): string {
  const { config } = repository;
  const remotes = config.subsections("remote").filter((name) => config.get(`remote.${name}.url`));
  if (remotes.length === 0 || remotes.includes("origin")) return "origin";
  return configuredPushRemote(repository, repository.refs.read("HEAD")?.target ?? null) ??
    (remotes.length === 1 ? remotes[0]! : "origin");
}
