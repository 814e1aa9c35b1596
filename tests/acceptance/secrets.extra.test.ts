/** Secrets in the environment, the working copy and old commits, with the settings that `init` writes, over HTTP. */
import assert from "node:assert/strict";
import { appendFileSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { run, runJson } from "../e2e/harness/agent.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { collectGarbage, follow, holds, refusal } from "../e2e/secrets/world.ts";
import { serveGit } from "../git/transport-http/server.ts";
import { dummy, dummyKey, TOKENS } from "../helpers/dummy-secrets.ts";
import { commit, git, tempDir, write } from "../helpers/git.ts";
import { make } from "./projects.ts";
import { type Team, withTeam } from "./team.ts";

/** Like `withTeam`, and also passes the directory of the origin. */
function withOpenOrigin(body: (team: Team, originDir: string) => Promise<void>): Promise<void> {
  const root = tempDir();
  git(root, "init", "-q", "--bare", "-b", "main", "origin.git");
  async function origin() {
    const server = await serveGit(root, { cachesListings: true });
    return { url: `${server.url}/origin.git`, stop: server.close };
  }
  const setting = { project: make, origin, layout: "clones" } as const;
  return withTeam(setting, (team) => body(team, join(root, "origin.git")));
}

/** The contents of all files below a directory. */
const contentsOf = (dir: string): string =>
  readdirSync(dir, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => readFileSync(join(parentPath, name), "latin1")).join("\n");

const SECRETS = {
  token: dummy(28, 1),
  apiKey: dummy(32, 2),
  password: dummy(16, 3),
  listed: dummy(20, 4),
  unnamed: TOKENS.slack,
  envFile: dummy(24, 5),
  credentials: dummy(24, 6),
  dependency: dummy(24, 7),
  key: dummyKey().split("\n")[2],
  intermediate: TOKENS.github,
  message: TOKENS.npm,
};

const ENVIRONMENT = {
  DEPLOY_TOKEN: SECRETS.token,
  MODEL_API_KEY: SECRETS.apiKey,
  DATABASE_URL: `postgres://app:${SECRETS.password}@db.invalid/app`,
  LICENSE_CODE: SECRETS.listed,
  NOTIFY: SECRETS.unnamed,
};

/** It prints the environment, traces a command, writes a secret in two pieces, and fails. */
const TALKATIVE = `env
set -x
test -n "$DEPLOY_TOKEN"
set +x
printf 'split: %s' "\${MODEL_API_KEY%????????????????}"; sleep 0.2; echo "\${MODEL_API_KEY#????????????????}"
echo "Error: cannot connect to $DATABASE_URL"
false
`;

scenario(
  "no planted secret reaches the origin, a log or a report",
  () =>
    withOpenOrigin(async (team, originDir) => {
      const [ada, ben, cy] = team.agents;
      const printed: string[] = [];
      const settings = readFileSync(join(ada.dir, "agentq.json"), "utf8");
      write(
        ada.dir,
        "agentq.json",
        settings.replace('"requires":', '"secrets": { "variables": ["LICENSE_*"] }, $&'),
      );
      await ada.land("Name another secret variable");
      for (const agent of [ben, cy]) await agent.sync();

      // Ben's check fails on Ada's machine, which has the secrets.
      Object.assign(ada.env, ENVIRONMENT);
      write(ben.dir, "debug.sh", TALKATIVE);
      const debug = ["submit", "-m", "Debug", "--verify-cmd", "sh debug.sh", "--no-wait"];
      const { ticket } = await runJson(ben, debug);
      const landing = await run(ada, ["land", "--progress"]);
      printed.push(landing.stdout, landing.stderr);
      const { report } = await runJson(ben, ["wait", `${ticket}`], 1);
      assert.match(report, /^LICENSE_CODE=…$/m);
      assert.match(report, /^split: …$/m);
      assert.match(report, /cannot connect to postgres:\/\/.*@db\.invalid\/app/);
      await runJson(ben, ["sync", "--discard"]);

      // Ada's shell expands a secret in a command.
      commit(ada.dir, "Describe the project", { "NOTES.md": "# Notes\nAda\n" });
      const expanded = await refusal(ada, ["submit", "--verify-cmd", `test ${SECRETS.token}`]);
      printed.push(JSON.stringify(expanded));
      await follow(
        ada,
        `agentq submit ${/--verify-cmd .*/.exec(expanded.hint)[0].replace("COMMAND", "test")}`,
      );

      // Ben has untracked secrets, meets a conflict, and does what the refusal says.
      write(ben.dir, ".env", `PASSWORD=${SECRETS.envFile}\n`);
      write(ben.dir, "credentials.json", JSON.stringify({ token: SECRETS.credentials }));
      write(ben.dir, "node_modules/x/index.js", SECRETS.dependency);
      write(ben.dir, "deploy.pem", dummyKey());
      appendFileSync(join(ben.dir, "NOTES.md"), "Ben\n");
      const conflict = await run(ben, ["submit", "-m", "Describe it too"]);
      printed.push(await follow(ben, /agentq reopen \d+/.exec(conflict.stdout)[0]));
      write(ben.dir, "NOTES.md", "# Notes\nAda\nBen\n");
      printed.push(
        conflict.stdout,
        conflict.stderr,
        await follow(ben, "agentq submit"),
      );

      // Cy commits with git, and only an intermediate commit has the secrets.
      const test = cy.addTest("client");
      const clean = readFileSync(join(cy.dir, test), "utf8");
      const files = { [test]: `${clean}const char *token = "${SECRETS.intermediate}";\n` };
      commit(cy.dir, `Add a client\n\nIt works with ${SECRETS.message}`, files);
      commit(cy.dir, "Remove the token", { [test]: clean });
      const error = await refusal(cy, ["submit"]);
      const scrubbed = await follow(cy, error.details.command);
      printed.push(
        JSON.stringify(error),
        scrubbed,
        await follow(cy, "agentq submit"),
      );

      const fresh = await team.testFreshClone();
      assert.equal(readFileSync(join(fresh, test), "utf8"), clean);
      assert.equal(readFileSync(join(fresh, "NOTES.md"), "utf8"), "# Notes\nAda\nBen\n");
      const reports = tempDir();
      await follow(ada, `agentq report --out ${reports}/report.html`);
      const states = team.agents.map(({ env }) => contentsOf(env.HOME));
      assert.match(states[0], /cannot connect to postgres/, "the search missed the lander's log");
      const stored = [...states, contentsOf(reports), ...printed].join("\n");
      const found = Object.entries(SECRETS)
        .filter(([, secret]) => holds(originDir, secret) || stored.includes(secret));
      assert.deepEqual(found, []);
    }),
);

scenario(
  "a leak is removed as the guide says, and old clones do not bring it back",
  () =>
    withOpenOrigin(async (team, originDir) => {
      const [ada, ben] = team.agents;
      const leak = dummy(30, 8);
      const clean = git(originDir, "rev-parse", "main");
      write(ada.dir, "settings.txt", `${leak}\n`);
      await ada.land("Add settings");
      await ben.sync();
      assert.ok(holds(originDir, leak));

      await follow(ada, "agentq pause");
      git(ada.dir, "reset", "-q", "--hard", clean);
      await follow(
        ada,
        'git push --force origin HEAD:main && agentq resume --accept-tip "$(git rev-parse HEAD)"',
      );
      await follow(ada, (await runJson(ada, ["purge"])).command);
      await follow(ada, "agentq resume");
      collectGarbage(originDir);
      assert.ok(!holds(originDir, leak));

      ben.addTest("current");
      const { error } = await runJson(ben, ["submit", "-m", "Add a test"], 1);
      await follow(ben, `${error.details.command} && agentq submit`);
      assert.ok(!holds(originDir, leak));
      const tests = readdirSync(await team.testFreshClone()).filter((name) => /^test_/.test(name));
      assert.deepEqual(tests.sort(), ["test_current.c", "test_first.c"]);
    }),
);

scenario(
  "stray files stop a submit, and the work lands whole without them",
  () =>
    withOpenOrigin(async (team, originDir) => {
      const [ada] = team.agents;
      const before = git(originDir, "rev-parse", "main");
      const test = ada.addTest("login");
      write(ada.dir, "locales/en/credentials.json", '{"heading": "Welcome back"}');
      write(ada.dir, ".pnpm-store/v3/files/1", "1");
      write(ada.dir, "dump.db", "\0".repeat(17 << 20));
      for (let i = 0; i <= 1000; i++) write(ada.dir, `traces/${i}`, `${i}`);
      const { status, stderr } = await run(ada, ["submit", "-m", "Add the login page"]);
      assert.equal(status, 1, stderr);
      assert.match(stderr, /dump.db: a large file of 17.0 MiB .*\n *traces: 1001 new files/);
      await follow(ada, `${/run: (.*)/.exec(stderr)[1]} && agentq submit -m "Add the login page"`);
      assert.equal(
        git(originDir, "diff", "--name-only", before, "main"),
        `locales/en/credentials.json\n${test}`,
      );
      await team.testFreshClone();
    }),
);
