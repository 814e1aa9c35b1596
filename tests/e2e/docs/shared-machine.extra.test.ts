/** The guide's recipes for ports and databases, with a real Redis. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { git, tempDir, write } from "../../helpers/git.ts";
import { freePort } from "../../helpers/ports.ts";
import { startRedis } from "../../queuefs/helpers/redis.ts";
import { logLines } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { makeProject } from "../recipes/project.ts";

const PAGE = join(import.meta.dirname, "../../../docs/guides/where-agents-run.md");
const [section] = /^## Ports and databases\n[^]*?^## /m.exec(readFileSync(PAGE, "utf8"));
const [NUMBERED, LOCKED] = [...section.matchAll(/^```sh\n([^]*?)^```/gm)].map((match) => match[1]);

/** It fails if another run uses its port or its database. `$1` names the run in the log. */
const suiteFor = (marks, port, redis) => `
url=\${REDIS_URL:-redis://127.0.0.1:${redis}/0}
log=$(mktemp)
redis-server --bind 127.0.0.1 --port \${PORT:-${port}} --save '' > "$log" &
server=$!
redis-cli -u "$url" flushdb
redis-cli -u "$url" rpush rows $$
until grep -qE 'Ready to accept|already in use' "$log"; do sleep 0.05; done
sleep 0.4
result=failed
grep -q 'Ready to accept' "$log" && [ "$(redis-cli -u "$url" lrange rows 0 -1)" = $$ ] && result=passed
kill $server; wait; rm "$log"
echo "$result $1" >> ${marks}/runs
[ -z "$AGENTQ_TICKET" ] || echo "$1 ticket $AGENTQ_TICKET on $AGENTQ_TIP in $AGENTQ_REPO" >> ${marks}/checks
[ $result = passed ]
`;

/** Three agents of `run` test their jobs, while two others keep testing without a number. */
async function play(recipe, count) {
  const [redis, port, marks] = [await startRedis(), await freePort(), tempDir()];
  const script = recipe.replace("localhost:6379", `127.0.0.1:${redis.port}`)
    .replace("4000", port).replace("/tmp/", `${marks}/`).replace("./suite", "sh suite");
  const ids = Array.from({ length: count }, (_, index) => `job${index}`);
  const { origin, ada, bot } = makeProject({
    settings: { jobs: 2, verify: 'sh test.sh "check $(git rev-parse HEAD^{tree})"' },
    files: { "test.sh": script, suite: suiteFor(marks, port, redis.port) },
  });
  ada.install("agent", 'echo done > "$AGENTQ_KEY.txt"; sh test.sh agent; exit 0');
  const others = [1, 2].map(() =>
    bot.start(`until [ -e ${marks}/end ]; do sh test.sh other || :; sleep 1; done`)
  );
  try {
    await ada("agentq queue create night");
    await ada(ids.map((id) => `agentq queue enqueue night "Do ${id}" --id ${id}`).join("\n"));
    await ada("agentq run night --until-empty --concurrency 3 -- agent");
  } finally {
    write(marks, "end", "");
    await Promise.all(others.map(({ done }) => done));
    await redis.kill();
  }
  const runs = logLines(join(marks, "runs"));
  const of = (who) => runs.filter((line) => line.split(" ")[1] === who);
  assert.deepEqual(runs.filter((line) => !line.startsWith("passed")), []);
  assert.equal(of("agent").length, count);
  assert.ok(of("other").length >= 2 && of("check").length > 0);
  const checks = readFileSync(join(marks, "checks"), "utf8");
  assert.equal(new Set(of("check")).size, of("check").length, `a check ran twice:\n${checks}`);
  const landed = git(origin, "ls-tree", "--name-only", "main").match(/job\d+/g);
  assert.deepEqual(landed.sort(), ids.sort());
  const tickets = (await ada("agentq log -n 100 --json")).trim().split("\n");
  assert.equal(tickets.length, count);
}

scenario(
  "with a port and a database for each number, 30 tasks land beside the agents' tests",
  () => play(NUMBERED, 30),
);

scenario("with one lock, a suite that cannot share never overlaps", () => play(LOCKED, 4));
