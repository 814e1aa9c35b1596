/** Repositories on a real Gitea, each behind a proxy that logs requests and can hold them up. */
import { rmSync, writeFileSync } from "node:fs";
import http from "node:http";
import { join } from "node:path";
import { type Exchange, serveGit } from "../git/transport-http/server.ts";
import { tempDir } from "../helpers/git.ts";
import { LONG } from "../helpers/size.ts";
import type { HostedRepository, Pull } from "../hosts/hosted-repository.ts";
import { giteaOwner } from "../hosts/owners/gitea.ts";
import { type Gitea, loginOf, PASSWORD } from "./gitea.ts";

export interface GiteaRepository extends HostedRepository {
  /** Calls the API as the owner. `path` is below the repository. */
  api: Gitea["api"];
  openFork(): Promise<number>;
  /** Passes a request on to Gitea. */
  forward(exchange: Exchange): Promise<http.IncomingMessage>;
}

/**
 * Each hook starts Gitea's large binary, which takes most of a test's time. Protection and pull requests depend
 * only on the receive hooks of branches. gitea.test.ts pushes the queue's refs through unchanged hooks.
 */
export function limitHooksToBranches(dir: string): void {
  rmSync(join(dir, "hooks/update"));
  for (const hook of ["pre-receive", "post-receive"].map((name) => join(dir, "hooks", name))) {
    const script =
      'refs=$(cat); case $refs in *" refs/heads/"*) echo "$refs" | "$0.d/gitea";; esac';
    writeFileSync(hook, `#!/bin/sh\n${script}\n`);
  }
}

/** Adds an account that is no administrator, and returns a function that makes repositories for it. */
export function giteaRepositories(gitea: Gitea): () => Promise<GiteaRepository> {
  const [token, readToken] = gitea.addUser(
    "agent",
    "write:repository,write:issue",
    "read:repository",
  );
  /** At the quick size, the agent's fetches log in by password. Its pushes and API calls always have the token. */
  function withCheapLogin({ url, headers }: Exchange): Exchange["headers"] {
    const isOwnFetch = url.endsWith("git-upload-pack") &&
      headers.authorization === `Basic ${btoa(`agent:${token}`)}`;
    return isOwnFetch && !LONG ? { ...headers, authorization: loginOf("agent") } : headers;
  }
  const forward: GiteaRepository["forward"] = (exchange) =>
    new Promise((resolve, reject) => {
      const { method, url, body } = exchange;
      const headers = withCheapLogin(exchange);
      http.request(new URL(url, gitea.http), { method, headers }, resolve).on("error", reject)
        .end(body);
    });
  let count = 0;

  return async () => {
    const name = `app${++count}`;
    const api: Gitea["api"] = (method, path, ...rest) =>
      gitea.api(method, `/repos/ada/${name}${path}`, ...rest);
    await gitea.api("POST", "/user/repos", { name, private: true, default_branch: "main" });
    await api("PUT", "/collaborators/agent", { permission: "write" });
    const dir = join(gitea.repositories, `${name}.git`);
    limitHooksToBranches(dir);
    const server = await serveGit(tempDir());
    server.intercept = async (exchange, response) => {
      const answer = await forward(exchange);
      answer.pipe(response.writeHead(answer.statusCode!, answer.headers));
      return true;
    };
    const urlWith = (token: string) =>
      `http://agent:${token}@127.0.0.1:${server.port}/ada/${name}.git`;
    return {
      kind: "gitea",
      dir,
      url: urlWith(token),
      readOnlyUrl: urlWith(readToken),
      ownerUrl: `${gitea.http.replace("//", `//ada:${PASSWORD}@`)}/${name}.git`,
      server,
      api,
      forward,
      ...giteaOwner({
        owner: api,
        ownerName: "ada",
        agent: (method, path, body) => api(method, path, body, token),
      }),
      async openFork() {
        await api("POST", "/forks", {}, token);
        const file = { content: btoa("1\n"), new_branch: "forked" };
        await gitea.api("POST", `/repos/agent/${name}/contents/forked`, file, token);
        const pull = { head: "agent:forked", base: "main", title: "From a fork" };
        return (await api("POST", "/pulls", pull, token) as Pull).number;
      },
    };
  };
}
