/** With the unedited settings of `init`, or with only `verify` or `--verify-cmd`, a change lands exactly if the project's CI passes on a fresh clone. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { git, tempDir, write } from "../../../helpers/git.ts";
import { size } from "../../../helpers/size.ts";
import { type Agent, run, runJson } from "../../harness/agent.ts";
import { scenario } from "../../harness/scenario.ts";
import { type Files, type Project, PROJECTS } from "./projects.ts";
import { agentIn, failureOf } from "./team.ts";

/** Each change of the project comes once in a round, in the order that the seed gives. */
function changesOf({ changes }: Project): string[] {
  const names = Object.keys(changes);
  return fc.sample(fc.shuffledSubarray(names, { minLength: names.length }), size(1, 4)).flat();
}

async function commitChange({ dir }: Agent, project: Project, files: Files, title: string) {
  for (const [path, text] of Object.entries(files)) {
    if (text === null) fs.rmSync(join(dir, path));
    else write(dir, path, text);
  }
  // No change is empty, even if an earlier round has made it.
  write(dir, "last-change.txt", title);
  if ("package.json" in files || "pyproject.toml" in files) {
    assert.equal(await failureOf(project.lock, dir), null);
  }
  git(dir, "add", "-A");
  git(dir, "commit", "-qm", title);
}

function failureInFreshClone({ dir }: Agent, { ci }: Project): Promise<string | null> {
  const clone = tempDir();
  git(clone, "clone", "-q", dir, ".");
  return failureOf(ci.join("\n"), clone);
}

for (const [name, project] of Object.entries<Project>(PROJECTS)) {
  scenario(`${name} gets the verdicts of a fresh clone`, async () => {
    const agent = await agentIn(project);
    const { verify, ownEnvironment, hasOnlyOwnCheck, ci } = project;
    const ownCheck = hasOnlyOwnCheck ? ["--verify-cmd", ci.join(" && ")] : [];
    if (ownEnvironment) {
      assert.equal(await failureOf(ownEnvironment, agent.dir), null);
      agent.env.PATH = `${agent.dir}/.venv/bin:${agent.env.PATH}`;
    }
    if (verify) write(agent.dir, "agentq.json", JSON.stringify({ verify }));
    else if (hasOnlyOwnCheck) write(agent.dir, "first-change.txt", "");
    else await runJson(agent, ["init"]);
    await runJson(agent, ["submit", "-m", "Set up agentq", ...ownCheck]);
    if (!hasOnlyOwnCheck) await runJson(agent, ["warm"]);
    const verdicts = new Set<string>();
    for (const [index, change] of changesOf(project).entries()) {
      const title = `${index + 1}: ${change}`;
      await commitChange(agent, project, project.changes[change]!(index + 1), title);
      const failure = await failureInFreshClone(agent, project);
      // As when it lands a colleague's task, the clone lacks the change.
      const candidate = ownEnvironment ? ["--candidate", git(agent.dir, "rev-parse", "HEAD")] : [];
      if (ownEnvironment) git(agent.dir, "reset", "-q", "--hard", "HEAD~");
      const { json, stdout } = await run(agent, ["submit", "--json", ...candidate, ...ownCheck]);
      const expected = failure === null ? "landed" : "refused";
      assert.equal(json.outcome, expected, `${title}\n${failure ?? stdout}`);
      verdicts.add(expected);
      if (failure !== null) await runJson(agent, ["abandon", String(json.ticket)]);
      git(agent.dir, "reset", "-q", "--hard", "origin/main");
    }
    assert.equal(verdicts.size, 2, "The project needs a good change and a bad one.");
  });
}
