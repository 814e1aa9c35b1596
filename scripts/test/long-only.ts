/**
 * The costly repeats that only `test:long` plays. Each has a test of the same behaviour that stays in CI.
 * An entry or a key is the start of a path below tests/.
 */

/** These run at the quick size only if the command names a path. */
export const LONG_FILES: readonly string[] = [
  // The fakes of hosts/ and plain git servers play these stories, and gitea-contract covers Gitea's API.
  "services/gitea-labels.",
  "services/gitea-self-test.",
  "services/gitea-story.",
  // landing/lander/train/screening covers this.
  "acceptance/crowd.",
  // e2e/setup/trial has the origin that init makes, acceptance/mcp the worktrees, and e2e/setup/fresh-clone/ pytest.
  "acceptance/pytest-no-remote.",
  // These test other tests.
  "landing/lander/train/planted-faults.",
  "services/gitea-scratch.",
];

/** Each pattern matches a part of a test's own name, so it must not begin with `^`. */
type NamesByFile = Readonly<Record<string, readonly RegExp[]>>;

/** The comment names the tests that stay. */
const COVERED_ELSEWHERE: NamesByFile = {
  // acceptance/make-ssh, e2e/origins/sha256 and the story over HTTP.
  "acceptance/sha256.": [/on disk/, /over ssh/],
  // The lane entry of 0.2.0 in released/stored-data.
  "acceptance/fleet.": [/0\.2\.0 has jammed/],
  // e2e/checks/offline-machine, and the other scripts of this file.
  "e2e/checks/install-npm.": [
    /a retry without caches/,
    /script that finds the project/,
    /variables of npm install/,
    /a script that edits a package/,
    /whose file the project's script moves/,
  ],
  // The story of ten jobs runs the same example.
  "e2e/docs/scripting.": [/the orchestrator (outlives|counts)/],
  // e2e/feedback/repair-on-top, and the same offer by a submit.
  "e2e/feedback/narrowed.": [/wait offers a repair on top/],
  // The kills at each durable call in this file, and acceptance/fleet.
  "e2e/lander/containers.": [/while other containers are being killed/, /land does not send/],
  // e2e/origins/protocol-matrix and e2e/lander/fetched-once.
  "e2e/origins/shallow-servers.": [/over ssh with protocol 0/],
  // acceptance/npm-http, landing/setup/detect and the project with Bun.
  "e2e/package/init-projects.": [/with npm$/, /with Deno$/],
  // e2e/checks/install-npm, python-installs, and the projects that add to the plain ones.
  "e2e/setup/fresh-clone/verdicts.": [
    /plain uv/,
    /plain npm/,
    /path dependency gets/,
    /npm with an install script/,
  ],
  // These test the judge of the other simulations.
  "landing/lander/train/simulation.": [/the simulation fails when/],
  // The remaining tests run each of the old scripts, and e2e/run/ tests a night's rules.
  "released/night.": [
    /lands every job that can pass/,
    /ends at its deadline/,
    /an earlier night's/,
    /AGENTQ_CONCURRENCY limits/,
    /publishes more than its title/,
    /whose submit fails/,
    /starts its agent only if/,
    /with an accepted secret/,
  ],
  // e2e/hook/notices has each program's format, and e2e/recipes/programs runs Codex.
  "services/agents/agents.": [/Codex lands a task/, /Gemini CLI lands a task/],
  // e2e/origins/ssh, e2e/cli/lfs-logins, the race over HTTP, and LFS over ssh.
  "services/gitea.": [/over embedded-ssh/, /LFS content submitted over http/],
  // hosts/contract and e2e/hosted/ play these on the fakes.
  "services/gitea-contract.": [/at most 15 requests/],
  "services/gitea-stories.": [/after an update by/, /status lists the jobs/],
};

/** Another row of the same table, or the same story in another kind of clone, stays. */
const FURTHER_ROWS: NamesByFile = {
  "e2e/checks/check-debris.": [/too far for the next ticket/],
  "e2e/checks/whole-runs.": [/by squash, git (show|diff-tree)/, /with 0 retries/],
  "e2e/cli/last-answer.": [/in: below/],
  "e2e/feedback/collisions.": [/with 2 results/],
  "e2e/feedback/next-step.": [/after "(verify timed out|a merge on the branch|protected path)/],
  "e2e/feedback/repair-on-top.": [/other task is cancelled/, /while the other task has landed/],
  "e2e/feedback/ticket-ahead.": [/with the method rebase/],
  "e2e/hosted/failures.": [/github: .* HTTP 403/, /gitlab: .* another shape/],
  "e2e/hosted/labels.": [/GitLab: each head/],
  "e2e/lander/halfstates.": [/of a merge \[disk\]/, /with a released lock/],
  "e2e/lander/head-start.": [/submit +in a shallow clone/, /--background in a clone/],
  "e2e/lander/landing.": [/none reports a push race \[disk\]/],
  "e2e/lander/lostanswer.": [/reads is cut off/, /a push gets HTTP 500/],
  "e2e/lander/shallow-costs.": [/at most once \[git:/],
  "e2e/methods/server-rules.": [/in a train under the rules: linear$/],
  "e2e/outbox/told.": [/output of submit --no-wait is lost/],
  "e2e/provenance/amended-below.": [/only added a file/, /in a removed worktree/],
  "e2e/provenance/reset.": [/squash of two removed commits/],
  "e2e/secrets/findings.": [/than 0\.16 \(--/],
  "e2e/secrets/paths.": [/clone with --depth=1/],
  "e2e/setup/fresh-clone/python-installs.": [/two calls of pip/],
  "e2e/setup/fresh-clone/upgrade.": [/npm with a member/],
  "e2e/shared-tasks/blame.": [/control of the tip/, /outgrown timeout/],
  "e2e/shared-tasks/changes-requested.": [/a job that replaces the task (lands|stops)/],
  "e2e/shared-tasks/delayed.": [
    /after 503 for every request/,
    /does not land after (a new commit|a deletion|an edit that only)/,
    /failed reads .* "One"/,
    /failed pushes .* "corrected"/,
  ],
  "e2e/shared-tasks/repaired-clone.": [/wait 0 moves/],
  "e2e/shared-tasks/rewritten.": [
    /after "echo (more >> list|One >> list)"/,
    /repair, after "true"/,
  ],
  "e2e/shared-tasks/second-opinion.": [/a healthy land lands/],
  "e2e/shared-tasks/take-over.": [/after abandon, reopen leads/],
  "e2e/shared-tasks/undone.": [/with AGENTQ_KEY/],
  "e2e/stacks/fix-on-top.": [/(?<!is combined with it), with no settings/],
  "e2e/stacks/hard-cases.": [/commit 0 is slow/],
  "e2e/stacks/hints.": [/amendment to the top task/],
  "e2e/submit/merged-work.": [/git merge w1; git pull/, /git pull --no-rebase/],
  "e2e/submit/routes.": [
    /(force-push|refused work|too large|a conflict|has seen): (waiting|--no-wait)/,
  ],
  "e2e/submit/team-branch.": [
    /hotfixes from a detached, shallow clone/,
    /a hotfix that was begun elsewhere/,
    /a release that somebody else has just made/,
    /a clone from before the set-up releases/,
  ],
  "hosts/expected.": [/(no pipeline|no failing job), with 0 required/],
  "landing/lander/train/own-retry.": [/check of 20000 ms/],
  "platform/simulated/file-names.": [/with a directory's name/],
  "platform/simulated/macos.": [/0\.16 leaves .* at state\.rename/],
  "services/gitea-faults.": [/killed before the merge call/],
};

export const LONG_TESTS: readonly (readonly [string, readonly RegExp[]])[] = [
  COVERED_ELSEWHERE,
  FURTHER_ROWS,
].flatMap(Object.entries);

/** Matches the names of the file's tests that only `test:long` plays, if it has any. */
export function longTestsOf(file: string): RegExp | undefined {
  const patterns = LONG_TESTS.flatMap(([start, names]) =>
    file.startsWith(`tests/${start}`) ? names : []
  );
  if (patterns.length === 0) return undefined;
  return new RegExp(patterns.map(({ source }) => source).join("|"));
}
