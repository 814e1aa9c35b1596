/** Tests that only `test:long` plays, in the form of long-only.ts. Each comment names the tests that stay in CI. */
export const COVERED_ELSEWHERE: Readonly<Record<string, readonly RegExp[]>> = {
  // The lane entry of 0.2.0 in released/stored-data.
  "acceptance/fleet.": [/0\.2\.0 has jammed/],
  // e2e/submit/reviews-and-releases and e2e/submit/team-branch.
  "acceptance/model-teams.": [
    /only read does not land/,
    /worktree of the origin's HEAD/,
    /feature after a release/,
  ],
  // landing/clone/findings and e2e/secrets/guides.
  "acceptance/secrets.": [/stray files stop/, /a leak is removed/],
  // acceptance/make-ssh, e2e/origins/sha256 and the story over HTTP.
  "acceptance/sha256.": [/on disk/, /over ssh/],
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
  // e2e/feedback/diagnosis and e2e/provenance/urgent.
  "e2e/feedback/collisions.": [/that removed a file/, /undoes a landing by hand/],
  // e2e/feedback/repair-on-top, and the same offer by a submit.
  // Also landing/client/wait-decide.
  "e2e/feedback/narrowed.": [/wait offers a repair on top/, /once that task has landed/],
  // e2e/feedback/next-step.
  "e2e/feedback/ticket-ahead.": [/three worktrees/],
  // e2e/hosted/github and e2e/origins/hosted-approval.
  "e2e/hosted/gitlab.": [/the instructions land/, /status lists the jobs/, /no named check/],
  // The kills at each durable call in this file, and acceptance/fleet.
  "e2e/lander/containers.": [/while other containers are being killed/, /land does not send/],
  // e2e/outbox/told and e2e/lander/lostanswer.
  "e2e/lander/killed.": [/system call of a submit/, /ttl in the landing push/],
  // e2e/lander/control.
  "e2e/lander/landing.": [/wait times out/],
  // e2e/lander/killed.
  "e2e/lander/lostanswer.": [/SIGKILL before or after/],
  // e2e/lander/shallow-depth.
  "e2e/lander/shallow-routes.": [/with older settings/],
  // e2e/reports/status.
  "e2e/lander/trains.": [/fails on the branch itself/],
  // e2e/merge/resolving.
  "e2e/merge/refusals.": [/result of a merge driver/],
  // landing/lander/methods/titles.
  "e2e/methods/titles.": [/a lone placeholder/],
  // e2e/origins/http.
  "e2e/origins/hostile-server.": [/credentials in urls/],
  // e2e/origins/protocol-matrix.
  "e2e/origins/http.": [/the main commands/],
  // e2e/origins/protocol-matrix and e2e/lander/fetched-once.
  "e2e/origins/shallow-servers.": [/over ssh with protocol 0/],
  // acceptance/npm-http, landing/setup/detect and the project with Bun.
  "e2e/package/init-projects.": [/with npm$/, /with Deno$/],
  // e2e/loop/rewrites.
  "e2e/provenance/copies.": [/an amend of a landed commit/],
  // e2e/reports/costs.
  "e2e/reports/report.": [/repaired task once/],
  // e2e/run/hooks.
  "e2e/run/trust.": [/an agent cannot push/],
  // e2e/checks/install-npm, python-installs, and the projects that add to the plain ones.
  "e2e/setup/fresh-clone/verdicts.": [
    /plain uv/,
    /plain npm/,
    /path dependency gets/,
    /npm with an install script/,
  ],
  // e2e/stacks/fix-on-top.
  "e2e/shared-tasks/exit-zero.": [/a fix that became a task/],
  // e2e/shared-tasks/finished.
  "e2e/shared-tasks/rewritten.": [/dropped a fix: To keep/],
  // e2e/stacks/hard-cases and e2e/shared-tasks/document.
  "e2e/shared-tasks/rules.": [/not queued with its parent's repair/, /number reverts its repair/],
  // e2e/shared-tasks/document.
  "e2e/shared-tasks/undone.": [/after agentq revert,/],
  // e2e/feedback/next-step.
  "e2e/stacks/hints.": [/a conflicted revert/],
  // e2e/shared-tasks/main-use, e2e/shared-tasks/exit-zero and e2e/feedback/next-step.
  "e2e/stacks/matrix.": [
    /fails, repaired by the hints/,
    /cancelled, repaired by the hints/,
    /amended, repaired by the hints/,
  ],
  // e2e/submit/cancelled-after-rebuild.
  "e2e/submit/combined-work.": [/can be included/],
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
  // hosts/contract and e2e/hosted/ play these on the fakes.
  // Also hosts/contract.
  "services/gitea-contract.": [/at most 15 requests/, /somebody closed/, /gets its head back/],
  // landing/lander/train/rules.
  "services/gitea-faults.": [/outlasts an outage/, /CI that never reports/],
  // landing/lander/train/rules.
  "services/gitea-landing.": [/at most two CI runs/, /a train needs both/],
  // Also e2e/hosted/github.
  "services/gitea-stories.": [/after an update by/, /status lists the jobs/, /with no named check/],
  // e2e/origins/ssh, e2e/cli/lfs-logins, the race over HTTP, and LFS over ssh.
  // Also acceptance/sha256.
  "services/gitea.": [/over embedded-ssh/, /LFS content submitted over http/, /SHA-256 repository/],
};
