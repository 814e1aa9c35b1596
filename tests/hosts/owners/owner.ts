/** What a repository's owner does through the API of a real host. */
import type { HostedRepository } from "../hosted-repository.ts";

/** Calls the API, and throws unless it succeeds. `path` is below the repository. */
export type Call = (method: string, path: string, body?: unknown) => Promise<unknown>;

export interface Accounts {
  /** An administrator of the repository. */
  readonly owner: Call;
  readonly ownerName: string;
  /** The account that lands. It opens the pull requests, because nobody may approve their own. */
  readonly agent: Call;
}

export interface Owner extends
  Pick<
    HostedRepository,
    | "protect"
    | "forbidFastForward"
    | "allowFastForward"
    | "report"
    | "openPull"
    | "closePull"
    | "review"
    | "label"
    | "comments"
  > {
  /** The newest pull requests, oldest first. */
  pulls: HostedRepository["pulls"];
  /** Undoes `protect` and `forbidFastForward`. */
  unprotect(): Promise<void>;
}
