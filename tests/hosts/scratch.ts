/** A repository that its owner has given up for the contract tests. It is emptied before each test. */
import assert from "node:assert/strict";
import * as z from "zod";
import { apiUrls } from "../../src/landing/lander/hosts/address.ts";
import { commit, git, makeRepo, tempDir } from "../helpers/git.ts";
import type { HostedRepository } from "./hosted-repository.ts";
import { giteaOwner } from "./owners/gitea.ts";
import { githubOwner } from "./owners/github.ts";
import { gitlabOwner } from "./owners/gitlab.ts";
import type { Call } from "./owners/owner.ts";

const OWNERS = { github: githubOwner, gitlab: gitlabOwner, gitea: giteaOwner };

/** Shows that the repository was empty when these tests first saw it. */
const MARKER = "refs/tags/agentq-scratch";

const settingsSchema = z.object({
  SCRATCH_HOST: z.enum(["github", "gitlab", "gitea"]),
  SCRATCH_URL: z.url({ protocol: /^https?$/ }),
  SCRATCH_OWNER_TOKEN: z.string().min(1),
  SCRATCH_AGENT_TOKEN: z.string().min(1),
  SCRATCH_READ_TOKEN: z.string().min(1),
});

function caller(base: string, token: string): Call {
  return async (method, path, body) => {
    const reply = await fetch(base + path, {
      method,
      headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
      body: JSON.stringify(body),
    });
    const text = await reply.text();
    assert.ok(reply.ok, `${method} ${base}${path} answered ${reply.status}: ${text}`);
    return JSON.parse(text || "null");
  };
}

export function scratchRepository(env: object): () => Promise<HostedRepository> {
  const { data: settings, error } = settingsSchema.safeParse(env);
  if (error) throw new Error(`${z.prettifyError(error)}\nSee CONTRIBUTING.md.`);
  const { SCRATCH_HOST: kind, SCRATCH_OWNER_TOKEN: ownerToken } = settings;
  const url = new URL(settings.SCRATCH_URL);
  const path = url.pathname.replace(/\.git\/*$/, "").split("/").filter(Boolean);
  const api = apiUrls(kind, { url, path, prefix: null, isGuess: false });
  const urlWith = (password: string): string =>
    Object.assign(new URL(url), { username: "x-access-token", password }).href;

  const mirror = tempDir();
  git(mirror, "init", "-q", "--bare", "-b", "main");
  git(mirror, "remote", "add", "--mirror=fetch", "origin", urlWith(ownerToken));
  function fetched(): string {
    git(mirror, "fetch", "-q", "--prune", "origin");
    return mirror;
  }
  const refs = (...prefixes: string[]): string[] =>
    git(fetched(), "for-each-ref", "--format=%(refname)", ...prefixes).split("\n").filter(Boolean);

  function claim(): void {
    const found = refs();
    if (found.includes(MARKER)) return;
    assert.ok(found.length === 0, "The scratch repository must be empty when it is first used.");
    const dir = makeRepo();
    commit(dir, "Give this repository to the tests of agentq");
    git(dir, "remote", "add", "origin", urlWith(ownerToken));
    git(dir, "push", "-q", "origin", "main", `main:${MARKER}`);
  }

  return async () => {
    const { login, username } = await caller(api.root, ownerToken)("GET", "/user");
    claim();
    const owner = OWNERS[kind]({
      owner: caller(api.repository, ownerToken),
      ownerName: login ?? username,
      agent: caller(api.repository, settings.SCRATCH_AGENT_TOKEN),
    });
    await owner.unprotect();
    const earlier = await owner.pulls();
    for (const { number, state } of earlier) if (state === "open") await owner.closePull(number);
    const leftovers = refs("refs/heads", "refs/weave").filter((ref) => ref !== "refs/heads/main");
    if (leftovers.length > 0) git(mirror, "push", "-q", "--delete", "origin", ...leftovers);
    const last = earlier.at(-1)?.number ?? 0;
    return {
      ...owner,
      kind,
      get dir() {
        return fetched();
      },
      url: urlWith(settings.SCRATCH_AGENT_TOKEN),
      readOnlyUrl: urlWith(settings.SCRATCH_READ_TOKEN),
      ownerUrl: urlWith(ownerToken),
      // Requests go straight to the host, so none is logged.
      server: { close: () => Promise.resolve() },
      pulls: async () => (await owner.pulls()).filter(({ number }) => number > last),
    };
  };
}
