/** A repository on a host, real or fake, as its owner and its CI service control it. */
import type { HostKind } from "../../src/git/hosts.ts";
import { type Agent, makeAgent } from "../e2e/harness/agent.ts";
import type { TestOrigin } from "../e2e/harness/origin.ts";
import { sleep } from "../e2e/harness/scenario.ts";
import type { GitServer } from "../git/transport-http/server.ts";
import { commit, git, makeRepo } from "../helpers/git.ts";

export type JobState = "pending" | "success" | "failure" | "skipped";

export interface Pull {
  readonly number: number;
  readonly source: string;
  readonly title: string;
  readonly body: string;
  state: "open" | "closed" | "merged";
}

export interface Protection {
  readonly approvals?: number;
  /** The agent's account may push to main. */
  readonly exempt?: boolean;
  /** The required jobs, if they are not just `ci`. GitLab can only require the whole pipeline. */
  readonly checks?: readonly string[];
  /** A push to a pull request dismisses its approval. */
  readonly dismisses?: boolean;
  /** On GitHub, the ruleset has only the checks, and no rule about pull requests. */
  readonly onlyChecks?: boolean;
  /** On GitHub, there is no ruleset, but a classic rule that forbids force-pushes. */
  readonly isClassic?: boolean;
}

export interface HostedRepository {
  readonly kind: HostKind;
  /** The bare repository. It starts empty. */
  readonly dir: string;
  /** The URL with the token of an account that has plain write access. */
  readonly url: string;
  readonly readOnlyUrl: string;
  /** Where the owner pushes, also to a protected main. It is not served by this process. */
  readonly ownerUrl: string;
  /** Every request to `url` passes through it. */
  readonly server: GitServer;
  /** Turns off pushes to main, and requires the job `ci`. */
  protect(protection?: Protection): Promise<void>;
  /** Changes a setting so that no pull request can fast-forward main. */
  forbidFastForward(): Promise<void>;
  /** Undoes that. The owners of the real GitHub and GitLab lack it. */
  allowFastForward?(): Promise<void>;
  report(commit: string, state: JobState, job?: string): Promise<void>;
  openPull(source: string, title?: string): Promise<number>;
  closePull(number: number): Promise<void>;
  review(number: number, approves: boolean): Promise<void>;
  label(number: number, name: string): Promise<void>;
  comments(number: number): Promise<string[]>;
  /** Oldest first. */
  pulls(): Promise<Pull[]>;
}

export const jobUrl = (job: string): string => `https://ci.example/${encodeURIComponent(job)}`;

/** Pushes the first commit, with a hosted check unless `settings` is null. Returns the owner's clone. */
export function seed(
  repository: HostedRepository,
  settings: object | null = {},
  files = {},
): string {
  const dir = makeRepo();
  const verify = [{ host: repository.kind, checks: ["ci"] }];
  const config = settings && { "agentq.json": JSON.stringify({ verify, ...settings }) };
  // A scratch repository has the branch and the job reports of earlier tests.
  commit(dir, `Start\n\n${crypto.randomUUID()}`, { README: "hello\n", ...config, ...files });
  git(dir, "remote", "add", "origin", repository.ownerUrl);
  git(dir, "push", "-qf", "origin", "main");
  return dir;
}

export function agentOf({ dir, url, kind }: HostedRepository, ttl = 60): Agent {
  // A real Gitea hashes the token for every request.
  const env = { AGENTQ_LEASE_TTL: String(ttl), AGENTQ_POLL: kind === "gitea" ? "1" : "0.5" };
  return makeAgent({ dir, url, cloneConfig: {} } as TestOrigin, { env });
}

export const mainOf = ({ dir }: HostedRepository): string => git(dir, "rev-parse", "main");

const MARKERS = ["refs/weave/main/pr", "refs/weave/main/rerun"];

export const stagedRefs = ({ dir }: HostedRepository): string =>
  git(dir, "for-each-ref", "--format=%(refname)", "refs/heads/agentq", ...MARKERS);

export const apiRequests = ({ server }: HostedRepository) =>
  server.log.filter(({ url }) => url.startsWith("/api/"));

export interface Ci {
  /** The tested commits, oldest first, and whether each passed. */
  readonly runs: ReadonlyMap<string, boolean>;
  stop(): Promise<void>;
}

/**
 * A CI service that tests each new head of a pull request.
 * @param failures the names of the jobs that fail beside `ci`; by default, files whose names start with "bad"
 */
export function startCi(
  repository: HostedRepository,
  failures = (commit: string): string[] | Promise<string[]> =>
    git(repository.dir, "ls-tree", "--name-only", commit).match(/^bad.*/gm) ?? [],
): Ci {
  const runs = new Map<string, boolean>();
  let isStopped = false;
  const loop = (async () => {
    for (; !isStopped; await sleep(300)) {
      const heads = git(repository.dir, "for-each-ref", "--format=%(objectname)", "refs/pull");
      for (const head of heads.split("\n")) {
        if (head === "" || runs.has(head)) continue;
        if (git(repository.dir, "log", "-1", "--format=%B", head).includes("[skip ci]")) continue;
        const failed = await failures(head);
        runs.set(head, failed.length === 0);
        for (const job of failed) await repository.report(head, "failure", job);
        await repository.report(head, failed.length === 0 ? "success" : "failure");
      }
    }
  })();
  return {
    runs,
    stop() {
      isStopped = true;
      return loop;
    },
  };
}
