/** What one side has already does not cross the network again. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { openOrigin } from "../../../src/git/transport/origin.ts";
import { deepenToForks } from "../../../src/landing/queue/objects/deepen.ts";
import { git, tryGit } from "../../helpers/git.ts";
import { size } from "../../helpers/size.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { type Counted, serveCounted } from "../harness/counted.ts";
import { makeOrigin, type TestOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const SHALLOW = { env: { AGENTQ_LEASE_TTL: "60", PATH: "/usr/bin:/bin" }, clone: ["--depth=1"] };
/** The least compressed size of a large file, and of the large folder's listing. */
const LARGE = 100_000;
const noise = (bytes: number): string => randomBytes(bytes).toString("hex");

async function served(
  method: string,
  work: (origin: TestOrigin, server: Counted) => Promise<void>,
): Promise<void> {
  const settings = { requires: "0.9", method, verify: [{ run: "git diff --stat $AGENTQ_TIP" }] };
  const origin = makeOrigin({
    files: { "agentq.json": JSON.stringify(settings) },
    config: { "uploadpack.allowFilter": "true", "http.receivepack": "true" },
  });
  const server = await serveCounted(origin, "http");
  origin.url = server.url;
  await work(origin, server).finally(server.stop);
}

const put = (path: string, text: string): string =>
  `M 644 inline ${path}\ndata ${text.length}\n${text}\n`;
const largeFolder = (): string =>
  Array.from({ length: LARGE / 100 }, (_, n) => put(`many/${noise(100)}`, `${n}`)).join("");

/** Adds small commits to the branch. The first also makes the changes `more`. */
function addCommits({ dir }: TestOrigin, count: number, more = ""): void {
  const time = Number(git(dir, "log", "-1", "--format=%ct", "main")) + 1;
  const input = Array.from(
    { length: count },
    (_, n) =>
      `commit refs/heads/main\ncommitter A <a@b> ${time + n} +0000\ndata 1\nx\n` +
      (n === 0 ? `from refs/heads/main^0\n${more}` : "") + put("count", noise(4)),
  ).join("");
  assert.equal(tryGit(dir, ["fast-import", "--quiet"], { input }).status, 0);
}

for (const behind of [0, 70]) {
  scenario(
    `a shallow clone that is ${behind} commits behind downloads no tree that it has`,
    () =>
      served("squash", async (origin, server) => {
        addCommits(origin, 100, largeFolder());
        const agent = makeAgent(origin, SHALLOW);
        addCommits(origin, behind);
        agentCommit(agent, { mine: "mine\n" });
        const seesHistory = ["--verify-cmd", "git ls-tree -r $AGENTQ_TIP~20 >/dev/null"];
        const { received } = await server.during(() => runJson(agent, ["submit", ...seesHistory]));
        assert.equal(git(origin.dir, "show", "main:mine"), "mine");
        assert.ok(received < LARGE, `${received} bytes`);
      }),
  );
}

scenario(
  "deepening a clone to an old commit downloads no tree that it has",
  () =>
    served("squash", async (origin, server) => {
      addCommits(origin, 60, largeFolder());
      const { dir } = makeAgent(origin, SHALLOW);
      const [tip, old] = [
        git(origin.dir, "rev-parse", "main"),
        git(origin.dir, "rev-parse", "main~20"),
      ];
      const repository = openRepository(dir);
      const remote = await openOrigin("origin", { repository, env: {} });
      const { signal } = new AbortController();
      const { received } = await server.during(() =>
        deepenToForks(repository, remote, { tip, commits: [old] }, signal)
      )
        .finally(() => remote.close());
      assert.equal(git(dir, "merge-base", tip, old), old);
      git(dir, "fsck");
      assert.ok(received < LARGE, `${received} bytes`);
    }),
);

for (const method of size(["rebase"], ["squash", "rebase"])) {
  scenario(
    `a ${method} does not upload the candidate's files again`,
    () =>
      served(method, async (origin, server) => {
        const agent = makeAgent(origin, SHALLOW);
        addCommits(origin, 1);
        for (const path of ["photo", "photo", "new/photo"]) {
          agentCommit(agent, { [path]: noise(LARGE) });
        }
        const photo = git(agent.dir, "rev-parse", "HEAD:photo");
        await runJson(agent, ["submit", "--no-wait"]);
        const { sent } = await server.during(() => runJson(agent, ["land"]));
        assert.equal(git(origin.dir, "rev-parse", "main:photo"), photo);
        git(origin.dir, "fsck");
        assert.ok(sent < LARGE, `${sent} bytes`);
      }),
  );
}
