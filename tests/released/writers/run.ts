/** Writes the fixtures of `run`. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { commit, git } from "../../helpers/git.ts";
import { installClaude } from "../place.ts";
import { archive, assertStored, landingPlace } from "./release.ts";

/** The job `page` has landed. The agent of `server` is blocked, and its clone has an edit. Each has a record and a log. */
export function writeNight(): void {
  const { dir, agentq } = landingPlace();
  agentq(["queue", "create", "night"]);
  for (const id of ["page", "server"]) agentq(["queue", "enqueue", "night", id, "--id", id]);
  const agent =
    'read id; echo $id | tee $id.txt; [ $id = page ] || echo "Which port?" > .agentq-blocked';
  agentq(["run", "night", "--until-empty", "--", "sh", "-c", agent], 1);
  archive("night", dir, "origin.git", "clone", "state");
}

const PLAN_SETTINGS = {
  "agentq.json": '{"requires": "0.18", "verify": ["! grep bad *.txt"], "method": "squash"}',
};

/** The checks' checkouts and records have other fixtures. */
const PLAN_PATHS = ["origin.git", "clone", "state/jobs", "state/lists", "state/stores", "plan.md"];

/** A project, and a function that runs a plan in it. The shell script `agent` has the first word of its id in `$id`. */
function planPlace(agent: string) {
  const place = landingPlace(PLAN_SETTINGS);
  const runPlan = (plan: string, status: number, ...limits: string[]): void => {
    writeFileSync(join(place.dir, "plan.md"), plan);
    const command = ["sh", "-c", `id=\${AGENTQ_KEY%%-*}; ${agent}`];
    const flags = ["--from", "/mnt/plan.md", "--repairs", "0", ...limits];
    place.agentq(["run", "night", ...flags, "--", ...command], status);
  };
  return { ...place, runPlan };
}

/**
 * A plan after two nights. `page` has landed, `docs` is not needed, `server` has a question, and `client` waits for it.
 * `logo` was cancelled before it began. `search` failed its check and was then ticked, which has cancelled its task.
 */
export function writePlan(): void {
  const { dir, agentq, runPlan } = planPlace(`case $id in
    docs) echo "It has a manual." > .agentq-not-needed ;;
    server) echo $id > $id.txt; echo "Which one?" > .agentq-blocked ;;
    client) echo "After: server-aef7de28d5" > .agentq-blocked ;;
    search) echo bad > search.txt ;;
    *) echo $id >> $id.txt ;;
  esac`);
  const plan = ["Page *one*\n  In blue.", "Docs", "Client", "Server", "Search", "Logo"]
    .map((item) => `- [ ] ${item}\n`).join("");
  runPlan(plan, 1, "--max-runs", "5");
  agentq(["queue", "cancel", "night", "logo-d707dc2f19"]);
  runPlan(plan.replace("[ ] Search", "[x] Search"), 1);
  const events = ["worded", "postponed", "refused", "listed", "not-needed", "follows"];
  const fields = ["plainTitle", "notNeeded", "parent", "digests"];
  assertStored(join(dir, "state/jobs"), ...[...events, ...fields].map((name) => `"${name}"`));
  assertStored(join(dir, "state/stores"), "it was cancelled", "This job is from a list");
  assertStored(join(dir, "state/stores"), "agentq:kind=follows&parent=server", "&commit=");
  assert.match(git(join(dir, "origin.git"), "log", "--all"), /"cause":"setAside"/);
  archive("plan", dir, ...PLAN_PATHS);
}

/**
 * Both items landed, and then got other details. `header` needs a person for that. `footer` was retried, and has asked
 * twice, so its clone is marked to replace the task that has landed.
 */
export function writeReworded(): void {
  const { dir, clone, agentq, runPlan } = planPlace(`if grep -qs blue $id.txt
    then echo "Which red?" > .agentq-blocked
    else echo blue > $id.txt
  fi`);
  const plan = "- [ ] Header\n  In blue.\n- [ ] Footer\n  In blue.\n";
  runPlan(plan, 0);
  const { jobs } = JSON.parse(String(agentq(["run", "night", "--status", "--json"])));
  const footer = jobs.find(({ title }) => title === "Footer").id;
  runPlan(plan.replaceAll("blue", "red"), 1);
  agentq(["queue", "failed", "retry", "night", footer]);
  runPlan(plan.replaceAll("blue", "red"), 1);
  git(clone, "pull", "-q", "../origin.git", "main");
  commit(clone, "Other work", { "other.txt": "other\n" });
  agentq(["submit"]);
  agentq(["queue", "failed", "retry", "night", footer]);
  runPlan(plan.replaceAll("blue", "red"), 1);
  assertStored(join(dir, "state/jobs"), '"replaced"', '"updated"', '"kind":"changed"');
  assert.notEqual(String(execFileSync("find", [dir, "-name", "agentq-replaces"])), "");
  archive("reworded", dir, ...PLAN_PATHS);
}

/**
 * `one` has landed for $3, and was denied a command. Its first start had found no credit.
 * A run with `--max-cost` was killed while the agent of `two` worked, and has left its ledger.
 */
export function writeSpending(): void {
  const { dir, agentq } = landingPlace(PLAN_SETTINGS);
  const run = (status: number, ...flags: string[]) =>
    agentq(["run", "night", "--from", "/mnt/plan.md", "--agent", "claude", ...flags], status);
  const result = (fields: object) =>
    JSON.stringify({ type: "result", total_cost_usd: 0, permission_denials: [], ...fields });
  const call = { tool_use_id: "1", tool_name: "Bash", tool_input: { command: "make docs" } };
  const denial = { type: "system", subtype: "permission_denied", decision_reason_type: "other" };

  writeFileSync(join(dir, "plan.md"), "- [ ] One\n- [ ] Two\n");
  installClaude(dir, `echo '${result({ is_error: true, api_error: "billing_error" })}'; exit 1`);
  run(1);
  installClaude(
    dir,
    `test ! -e /mnt/started || { kill -9 $PPID; exit; }
    touch /mnt/started $AGENTQ_KEY.txt
    echo '${JSON.stringify({ ...denial, ...call })}'
    echo '${result({ is_error: false, total_cost_usd: 3, permission_denials: [call] })}'`,
  );
  run(137, "--max-cost", "10");
  assertStored(join(dir, "state/jobs"), '"costs":[3,null]', '"allowRules"', '"problem"');
  archive("spending", dir, ...PLAN_PATHS);
}

/**
 * Four items landed, and `page` without its `.env`. `header` and `footer` were then ticked, and `header` is open again.
 * git has reverted `logo`, whose record was gone by then.
 */
export function writeReturned(): void {
  const { dir, clone, runPlan } = planPlace(
    "echo $id > $id.txt; [ $id != page ] || echo A=1 > .env",
  );
  const plan = (header: string, footer: string) =>
    `- [ ] Page\n- [${header}] Header\n- [${footer}] Footer\n- [ ] Logo\n`;
  runPlan(plan(" ", " "), 0);
  git(clone, "pull", "-q", "../origin.git", "main");
  git(clone, "revert", "--no-edit", "HEAD");
  git(clone, "push", "-q", "../origin.git", "main");
  const records = execFileSync("grep", ["-rlF", "--include=*.json", '"logo-', `${dir}/state/jobs`]);
  for (const record of String(records).trim().split("\n")) rmSync(record);
  runPlan(plan("x", "x"), 1);
  runPlan(plan(" ", "x"), 1);
  assertStored(join(dir, "state/jobs"), '"returned"', '"reverted"', '"leftOut":[".env"]');
  assertStored(join(dir, "state/stores"), "agentq:kind=returned");
  archive("returned", dir, ...PLAN_PATHS);
}

/**
 * The job `server` asked a question. Its origin then became /mnt/renamed.git, which the user declared to be the same
 * project. The job has moved there with its edit, and has asked again.
 */
export function writeRenamed(): void {
  const { dir, clone, agentq, run } = landingPlace();
  const ask = (edit: string) => {
    const agent = `${edit}; echo "Which port?" > .agentq-blocked`;
    agentq(["run", "night", "--until-empty", "--", "sh", "-c", agent], 1);
  };
  agentq(["queue", "create", "night"]);
  agentq(["queue", "enqueue", "night", "server", "--id", "server"]);
  ask("echo server > server.txt");
  renameSync(join(dir, "origin.git"), join(dir, "renamed.git"));
  git(clone, "remote", "set-url", "origin", "/mnt/renamed.git");
  const retry = ["queue", "failed", "retry", "night", "server"];
  const hint = String(run(retry, { cwd: "clone", status: 64, from: "stderr" }));
  writeFileSync(join(dir, /touch '?\/mnt\/([^\s']+)/.exec(hint)![1]), "");
  agentq(retry);
  ask("true");
  assertStored(join(dir, "state/jobs"), '"type":"moved","hasPatch":true');
  archive("renamed", dir, "renamed.git", "clone", "state/jobs", "state/stores");
}
