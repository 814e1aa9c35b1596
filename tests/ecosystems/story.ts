/** One story for each kind of project: the files of `init` land unedited, then a good change, but no broken one. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { dirname } from "node:path";
import { findPrograms } from "../acceptance/projects.ts";
import { makeAgent, runJson, toolPath } from "../e2e/harness/agent.ts";
import { makeOrigin } from "../e2e/harness/origin.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { commit, git, write } from "../helpers/git.ts";

interface Example {
  readonly files: Record<string, string>;
  /** Folders to put before the system's programs. */
  readonly path?: string[];
  readonly env?: Record<string, string>;
  /** A shell command that completes the project, such as by writing its lock file. */
  readonly prepare?: string;
  /** Shell commands that each break the project, with what the refusal must report. */
  readonly breaks: [command: string, report: RegExp][];
}

export function story(name: string, example: () => Example): void {
  scenario(`init checks a project with ${name}`, async () => {
    const { files, path = [], env, prepare = ":", breaks } = example();
    const PATH = [...path, "/usr/bin", "/bin", dirname(findPrograms("node").node), toolPath()].join(
      ":",
    );
    const agent = makeAgent(makeOrigin({ files }), {
      env: { PATH, LANG: "C.UTF-8", AGENTQ_LEASE_TTL: "60", ...env },
    });
    const shell = (command) =>
      execFileSync("sh", ["-ec", command], { cwd: agent.dir, env: agent.env, stdio: "pipe" });
    shell(prepare);
    commit(agent.dir, "Complete the project", { "NOTES.md": "" });
    git(agent.dir, "push", "-q");

    assert.deepEqual((await runJson(agent, ["init"])).warnings, []);
    for (const message of ["Set up agentq", "Add a note"]) {
      write(agent.dir, "NOTES.md", message);
      const { unchecked, warnings, flaky } = await runJson(agent, ["submit", "-m", message]);
      assert.deepEqual([unchecked, warnings, flaky], [undefined, undefined, undefined]);
      await runJson(agent, ["sync"]);
    }
    for (const [command, report] of breaks) {
      shell(command);
      const refused = await runJson(agent, ["submit", "-m", "Break it"], 1);
      assert.equal(refused.reason, "verify command failed");
      assert.match(refused.report, report);
      git(agent.dir, "reset", "-q", "--hard", "origin/main");
    }
  });
}

const TEST = 'require("assert").equal(require("helper"), 4)';
const PACK = "tar -czf helper.tgz -C .helper package";

/** A package whose test needs one dependency, which is a file of the project. */
export function nodeExample(manager: string, more: Partial<Example> = {}): Example {
  const manifest = {
    name: "a",
    private: true,
    scripts: { test: "node test.js" },
    dependencies: { helper: "./helper.tgz" },
  };
  const lock = `CI= ${manager} install`;
  return {
    prepare: `${PACK} && ${lock}`,
    breaks: [
      ["sed -i s/4/5/ test.js", /AssertionError/],
      [
        `sed -i 's/"helper":"[^"]*"/"other":".\\/helper.tgz"/; s/"helper": "[^"]*"/"other": ".\\/helper.tgz"/' package.json && ${lock}`,
        /Cannot find module 'helper'|tried to access helper/,
      ],
    ],
    ...more,
    env: {
      npm_config_offline: "true",
      npm_config_audit: "false",
      npm_config_update_notifier: "false",
      ...more.env,
    },
    files: {
      "package.json": JSON.stringify(manifest),
      "test.js": TEST,
      ".helper/package/package.json": '{"name":"helper","version":"1.0.0"}',
      ".helper/package/index.js": "module.exports = 4",
      ".gitignore": "node_modules\n.yarn\n.pnp.*\n",
      ...more.files,
    },
  };
}
