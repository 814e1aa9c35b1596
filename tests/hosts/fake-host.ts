/**
 * What the GitHub and GitLab fakes share: a real bare repository behind git http-backend, with pull requests,
 * jobs and branch protection. An unknown route, parameter or field fails the test when the server closes.
 */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod";
import { type Exchange, serveGit } from "../git/transport-http/server.ts";
import { commit, git, tempDir, tryGit } from "../helpers/git.ts";
import type { HostedRepository, Protection, Pull } from "./hosted-repository.ts";

export interface FakePull extends Pull {
  readonly createdAt: string;
  readonly labels: string[];
  readonly comments: string[];
  head: string;
  isApproved: boolean;
  isDraft?: boolean;
  squashedAs?: string;
  /** Its source is a branch of another repository. */
  isFork?: boolean;
}

export interface FakeJob {
  readonly id: number;
  readonly commit: string;
  /** Null gives the state to a run without jobs, such as that of an invalid workflow file. */
  readonly name: string | null;
  /** A `JobState`, or any state that the host documents. */
  readonly state: string;
  readonly at: string;
  /** Absent for the report of an outside service. GitLab has only one workflow, its pipeline. */
  readonly workflow?: string;
  /** The default is `pull_request`. */
  readonly event?: "pull_request" | "push";
  /** Tells further runs of one workflow and event apart, on GitHub. */
  readonly run?: number;
  /** Tells jobs of one name in one run apart, as in a matrix with a fixed name. */
  readonly leg?: number;
  readonly log?: string;
  readonly mayFail?: boolean;
}

export interface FakeRepository extends HostedRepository {
  readonly state: FakeState;
  openFork(): Promise<number>;
}

export interface Call {
  /** The path's variable segment, decoded. */
  readonly id: string;
  /** The query or the JSON body. */
  readonly input: Record<string, string>;
  /** Cuts out the requested page, and links to the next one. */
  page<T>(items: readonly T[]): T[];
}

/** A string is sent as plain text. */
export type Answer = [status: number, body: unknown, headers?: Record<string, string>];

/** A route such as `GET /pulls/*`, the input that it accepts, and its handler. */
export type Route = [route: string, input: z.ZodRawShape, handle: (call: Call) => Answer];

export interface Dialect {
  readonly kind: "github" | "gitlab";
  readonly headers: Record<string, string>;
  readonly unauthorized: object;
  readonly forbidden: object;
  /** Whether the head of a green, approved pull request may be pushed to main. */
  readonly acceptsGreenPush: boolean;
  /** What it says to a direct push to a protected main. */
  refusal(state: FakeState): string;
  routes(state: FakeState): Route[];
}

export const PAGED = { page: z.string().optional(), per_page: z.string().optional() };

const now = (): string => new Date().toISOString().replace(/\.\d+/, "");

export class FakeState {
  readonly pulls: FakePull[] = [];
  readonly jobs: FakeJob[] = [];
  protection: Protection | null = null;
  canFastForward = true;
  /** Anybody may read the branches through the API. */
  isPublic = false;
  /** A rule that agentq does not know. It gives the host's reason for not merging. */
  objection: (pull: FakePull) => string | null = () => null;
  /** The files of the workflows that are turned off. */
  readonly disabled: string[] = [];
  /** Paths that the token may not read. */
  denied: RegExp | null = null;
  /** The names of the jobs that were run again through the API. */
  readonly reruns: string[] = [];
  /** What the routes were asked, and what they answered. */
  readonly calls: { method: string; path: string; input: object; answer: Answer }[] = [];
  url = "";
  constructor(readonly dir: string) {}

  /** Records a job's new state. */
  report(job: Omit<FakeJob, "id" | "at">): void {
    this.jobs.push({ ...job, id: this.jobs.length + 1, at: now() });
  }

  rerun(job: FakeJob): void {
    this.reruns.push(job.name!);
    this.report({ ...job, state: "pending", log: undefined });
  }

  requiredChecks(): readonly string[] {
    return this.protection ? this.protection.checks ?? ["ci"] : [];
  }

  resolve(name: string): string {
    return tryGit(this.dir, ["rev-parse", "-q", "--verify", `${name}^{commit}`]).stdout.trim();
  }

  contains(commit: string, ancestor: string): boolean {
    return tryGit(this.dir, ["merge-base", "--is-ancestor", ancestor, commit]).status === 0;
  }

  newestJobs(commit: string): FakeJob[] {
    const jobs = this.jobs.filter((job) => job.commit === commit);
    return [
      ...new Map(
        jobs.map((job) => [`${job.workflow} ${job.event} ${job.run} ${job.leg} ${job.name}`, job]),
      )
        .values(),
    ];
  }

  lacksApproval(pull: FakePull): boolean {
    return (this.protection?.approvals ?? 0) > Number(pull.isApproved);
  }

  isGreen({ head }: FakePull): boolean {
    return this.requiredChecks().every((check) =>
      this.newestJobs(head).some(({ name, state }) =>
        name === check && ["success", "neutral", "skipped"].includes(state)
      )
    );
  }

  open(source: string, title: string, body: string): FakePull | "invalid" | "duplicate" {
    if (!this.resolve(source) || this.contains("main", source)) return "invalid";
    if (this.pulls.some((one) => one.source === source && one.state === "open")) return "duplicate";
    const fresh = { state: "open", createdAt: now(), head: "", isApproved: false } as const;
    const number = this.pulls.length + 1;
    this.pulls.push({ ...fresh, number, source, title, body, labels: [], comments: [] });
    this.followBranches();
    return this.pulls.at(-1)!;
  }

  /** Does what a host does after a push. */
  followBranches(): void {
    for (const pull of this.pulls.filter(({ state }) => state === "open")) {
      const head = pull.isFork ? pull.head : this.resolve(pull.source);
      if (head && head !== pull.head) {
        git(this.dir, "update-ref", `refs/pull/${pull.number}/head`, pull.head = head);
        if (this.protection?.dismisses) pull.isApproved = false;
      }
      if (this.contains("main", pull.head)) pull.state = "merged";
      else if (!head) pull.state = "closed";
    }
  }
}

const PRE_RECEIVE = `#!/bin/sh
while read -r old new ref; do
  if [ -n "$REMOTE_USER" ] && [ "$ref" = refs/heads/main ] && ! grep -qe any -e "$new" pushable; then
    cat "objection-$new" >&2 2>/dev/null || cat refusal >&2; exit 1
  fi
done
`;

export async function startFake(dialect: Dialect): Promise<FakeRepository> {
  const root = tempDir();
  const dir = join(root, "acme/app.git");
  git(root, "init", "-q", "--bare", "-b", "main", dir);
  writeFileSync(join(dir, "hooks/pre-receive"), PRE_RECEIVE, { mode: 0o755 });
  const state = new FakeState(dir);
  const routes = dialect.routes(state);
  const server = await serveGit(root, { basic: "agent:write-token", cachesListings: true });
  state.url = server.url;
  const mistakes: string[] = [];

  function answer({ method, url, headers, body }: Exchange, out: Record<string, string>): Answer {
    const { pathname, searchParams } = new URL(url, server.url);
    if (pathname.startsWith("/storage/")) {
      assert.equal(headers.authorization, undefined, "the token must stay with the API");
      return [200, state.jobs[Number(pathname.split("/")[2]) - 1].log];
    }
    const api = dialect.kind === "github" ? /^\/api\/(v3\/|graphql)/ : /^\/api\/v4\//;
    if (!api.test(pathname)) return [404, { error: "404 Not Found" }];
    const access = /^Bearer (read|write)-token$/.exec(headers.authorization ?? "")?.[1];
    const isPublic = state.isPublic && !headers.authorization && pathname.includes("/branches/");
    if (!access && !isPublic) return [401, dialect.unauthorized];
    const writes = method !== "GET" && !pathname.endsWith("graphql");
    if (writes && access === "read" || state.denied?.test(pathname)) {
      return [403, dialect.forbidden];
    }
    assert.ok(headers["user-agent"]);
    if (method !== "GET") assert.equal(headers["content-type"], "application/json");
    for (const [route, shape, handle] of routes) {
      const match = new RegExp(`^${route.replace("*", "([^/]+)")}$`).exec(`${method} ${pathname}`);
      if (!match) continue;
      const input = method === "GET" ? Object.fromEntries(searchParams) : JSON.parse(`${body}`);
      z.strictObject(shape).parse(input);
      const [number, size] = [Number(input.page ?? 1), Math.min(input.per_page ?? 20, 100)];
      const page: Call["page"] = (items) => {
        const next = `<${server.url}${pathname}?page=${number + 1}>; rel="next"`;
        if (items.length > number * size) out.link = next;
        return items.slice((number - 1) * size, number * size);
      };
      state.followBranches();
      const answer = handle({ id: decodeURIComponent(match[1] ?? ""), input, page });
      state.calls.push({ method, path: pathname, input, answer });
      return answer;
    }
    assert.fail("no such route");
  }

  function pushable(): string {
    if (state.protection === null || state.protection.exempt) return "any";
    if (!dialect.acceptsGreenPush || !state.canFastForward) return "";
    state.followBranches();
    const green = state.pulls
      .filter((pull) => pull.state === "open" && state.isGreen(pull) && !state.lacksApproval(pull));
    for (const pull of green.filter(state.objection)) {
      const said = "error: GH013: Repository rule violations found for refs/heads/main.\n" +
        `- ${state.objection(pull)}\n`;
      writeFileSync(join(dir, `objection-${pull.head}`), said);
    }
    return green.filter((pull) => !state.objection(pull)).map(({ head }) => head).join("\n");
  }

  server.intercept = (exchange, response) => {
    if (exchange.url.endsWith("/git-receive-pack")) {
      writeFileSync(join(dir, "pushable"), pushable());
      writeFileSync(join(dir, "refusal"), `${dialect.refusal(state)}\n`);
    }
    if (!/^\/(api|storage)\//.test(exchange.url)) return false;
    const headers: Record<string, string> = { "content-type": "application/json" };
    try {
      const [status, body, more] = answer(exchange, headers);
      const text = typeof body === "string" ? body : JSON.stringify(body);
      const etag = `W/"${createHash("sha1").update(text).digest("hex")}"`;
      if (exchange.headers["if-none-match"] === etag) response.writeHead(304, { etag }).end();
      else response.writeHead(status, { ...dialect.headers, ...headers, ...more, etag }).end(text);
    } catch (error) {
      mistakes.push(`${exchange.method} ${exchange.url}: ${error}`);
      response.writeHead(400).end();
    }
    return true;
  };
  const { close } = server;
  server.close = () => close().then(() => assert.deepEqual(mistakes, []));

  const urlWith = (token: string) => `http://agent:${token}@127.0.0.1:${server.port}/acme/app.git`;
  return {
    kind: dialect.kind,
    dir,
    url: urlWith("write-token"),
    readOnlyUrl: urlWith("read-token"),
    ownerUrl: dir,
    server,
    state,
    protect: async (protection = {}) => void (state.protection = protection),
    forbidFastForward: async () => void (state.canFastForward = false),
    allowFastForward: async () => void (state.canFastForward = true),
    report: async (commit, result, name = "ci") => state.report({ commit, name, state: result }),
    openPull: async (source, title = source) => (state.open(source, title, "") as FakePull).number,
    async openFork() {
      const fork = tempDir();
      git(fork, "clone", "-q", dir, ".");
      commit(fork, "Work in a fork", { forked: "1\n" });
      git(fork, "push", "-q", "origin", "HEAD:refs/heads/forked");
      const pull = Object.assign(state.open("forked", "From a fork", ""), { isFork: true });
      git(dir, "branch", "-D", "forked");
      return pull.number;
    },
    closePull: async (number) => void (state.pulls[number - 1].state = "closed"),
    async review(number, approves) {
      state.followBranches();
      state.pulls[number - 1].isApproved = approves;
    },
    label: async (number, name) => void state.pulls[number - 1].labels.push(name),
    comments: async (number) => state.pulls[number - 1].comments,
    async pulls() {
      state.followBranches();
      return state.pulls;
    },
  };
}
