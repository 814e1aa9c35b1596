/** A project on an HTTP origin, with agents that have make and a C compiler. */
import fs from "node:fs";
import { basename, dirname, join } from "node:path";
import { after } from "node:test";
import { make } from "../../acceptance/projects.ts";
import { serveGit } from "../../git/transport-http/server.ts";
import { tempDir } from "../../helpers/git.ts";
import { makeAgent, toolPath } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";

const servers = [];
after(() => Promise.all(servers.map((server) => server.close())));

export const C_PROJECT = {
  Makefile: ".PHONY: test\ntest:\n\t@cc -o app main.c && ./app\n",
  "main.c": "int main(void) { return 0; }\n",
  ".gitignore": "app\n.env\n",
};

export async function served(files) {
  const origin = makeOrigin({ files });
  servers.push(await serveGit(dirname(origin.dir), { cachesListings: true }));
  origin.url = `${servers.at(-1).url}/${basename(origin.dir)}`;
  const bin = tempDir();
  for (const [name, path] of Object.entries(make.programs())) fs.symlinkSync(path, join(bin, name));
  const env = { PATH: `${bin}:${toolPath()}`, AGENTQ_PROGRESS: "0", AGENTQ_LEASE_TTL: "60" };
  const newAgent = (...clone) => makeAgent(origin, { env, clone });
  return { origin, newAgent, agent: newAgent() };
}

export const read = ({ dir }, path) => fs.readFileSync(join(dir, path), "utf8");

export function addSettings(agent, settings) {
  const all = { ...JSON.parse(read(agent, "agentq.json")), ...settings };
  fs.writeFileSync(join(agent.dir, "agentq.json"), JSON.stringify(all));
}
