/** What the fields of `agentq.result/1` mean. */
import { type Descriptions, within } from "./paths.ts";

export const ASKED: Descriptions = {
  ticket: "The ticket whose agent was asked.",
  task: "The id that all tickets of its task share. It is not the task's number.",
  who: "That ticket's author, and its worktree if it has one.",
  at: "When it was asked, in milliseconds since 1970.",
};

export const UNCONFIRMED_FAILURE: Descriptions = {
  first: "The first ticket that may have caused the failure.",
  last: "The last ticket that may have caused it.",
  tasks: "The tasks of those tickets.",
  machine: "The machine that ran the check.",
  report: "An excerpt of the output.",
  isNarrowed: "The failure has been repeated, and narrowed to one ticket.",
};

export const RESULT: Descriptions = {
  schema: "The name and version of this document.",
  ticket: "The ticket's number. Null if the submission is still in the outbox.",
  outcome:
    "What became of this ticket, or `queued` if it has no result yet. A cancelled ticket is `refused`.",
  reason:
    "Why, such as `landed`, `merge refused` or `verify command failed`. Without a result: `queued`, `still queued` or `offline`.",
  candidate: "The commit that was submitted.",
  landed: "The commit that it became on the branch.",
  tip:
    "The commit that the candidate was merged onto. Null while queued, or if the ticket created the branch.",
  files: "The files that a refusal is about.",
  regions: "The lines of the conflicts or findings, such as `src/app.c:3-7`.",
  causes: "From `submit` and `wait`: who changed the conflicting lines, where that is known.",
  "causes.path": "The conflicted file.",
  "causes.task": "The task's number. Null if no task is known, as after a direct push.",
  "causes.commit": "The commit that has the change.",
  "causes.title": "The task's title, or the commit's subject.",
  report:
    "The explanation of a refusal, an excerpt of the checks' output, or what a queued ticket waits for.",
  lander: "The id of the process that recorded the result.",
  drops: "The ticket's `--drop` arguments, as they were given.",
  warnings:
    "The lander's warnings, then the submitter's own. `submit` includes each one that it has printed.",
  slowRun:
    "Set if the time is up, and a run that the ticket waits for has taken much longer than usual.",
  "slowRun.ticket": "The run's last ticket, for `show --log`.",
  "slowRun.machine": "Where it runs.",
  "slowRun.isLocal": "It runs on this machine.",
  "slowRun.elapsedMs": "How long it has taken so far.",
  "slowRun.usualMs": "How long recent runs took.",
  progress:
    "After a wait without a result: what the caller's tasks wait for, as text that may change.",
  remainingMs:
    "After a timeout: about how much longer the ticket needs, if it is expected to land.",
  undone: "The work landed, but is no longer on the branch.",
  "undone.how":
    "Whether a commit has reverted it, or a force-push has removed it. Without `ticket` and `commit`, later work may only have moved it.",
  "undone.ticket": "The ticket that reverted it.",
  "undone.commit": "The commit that reverted it.",
  "undone.command":
    "The command that lands reverted work again, or drops removed work from a clone. If no reverting commit is known, it prints the change.",
  "undone.why": "For somebody else's revert: its author and message.",
  command:
    "After some refusals: the command to run next. From `submit --background`: the command to run before the next task, for this task or an earlier one.",
  branch: "`submit`, `wait` and `revert` add the branch, unless it is the default one.",
  task:
    "The name of the task in the clone that submitted it, such as `t3`. Other clones use the same names.",
  number: "The number of the task, which is the same in every clone. A ticket of weave has none.",
  key: "The job of `submit --key`.",
  blockedBy: "For a blocked task: the open task below it, which has to land first.",
  refusedBefore: "An earlier ticket of this clone that had the same commit and the same reason.",
  repairedBy: "Who has made this ticket for a task of this clone.",
  dropped:
    "The files that this clone's version changed, and that the repair which landed does not.",
  combine: "Set if a task may have been meant to repair the failed task below it.",
  "combine.failed": "The number of the failed task.",
  "combine.fix": "The number of the task above it.",
  "combine.command": "The command that makes the two one.",
  needs: "In `log --open`: what the task needs, as in `status`.",
  title: "`submit`, `wait` and `revert` add the ticket's title.",
  changed:
    "`submit`, `wait` and `revert` add the files that a landing changed, if this machine has its commit.",
  "changed.count": "How many files it changed.",
  "changed.paths": "At most 100 of their paths.",
  newChecks: "The checks that a landing added or changed, if this machine ran them.",
  "newChecks.command": "The command.",
  "newChecks.ms": "Its time in milliseconds.",
  "newChecks.output": "Its last lines.",
  keptFiles: "Copies of the files that the failed run made, if it ran on this machine.",
  "keptFiles.folder": "Where they are. They are deleted with the run's log.",
  "keptFiles.omitted":
    "How many were left out. A run keeps at most 1,000 files and 32 MiB, and no file with a known secret.",
  advice:
    "For this clone's refused set-up: the likely causes and the next step. From `submit --background`: the problem of this task or an earlier one, and the next step.",
  giveUp:
    "After the refusal of this clone's work: the command that gives it up, and keeps it under a backup ref.",
  accepts: "The gate findings that the ticket accepted with `--accept`.",
  blame: "Who is at fault for a failed check: `ticket` or `branch`.",
  broken: "Set if the branch, at `tip`, fails the check by itself.",
  "broken.check": "The id of the check.",
  "broken.failedOn":
    "The ids of the sites on which the branch has failed it. A site is a host with a state directory.",
  "broken.lastPass": "The last landing that passed the check, if one is known.",
  "broken.passedOn": "The site on which that landing passed it, unless a later one skipped it.",
  "broken.count": "How many commits have bypassed the queue since then.",
  "broken.commits": "The newest of those commits.",
  "broken.commits.commit": "The commit's id.",
  "broken.commits.author": "Its author.",
  "broken.commits.subject": "The first line of its message.",
  "broken.commits.isMerge": "True if it has several parents.",
  "broken.refusedSince":
    "The newest tasks that have run on the failing machine since that pass, and have not landed.",
  "broken.refusedSince.ticket": "The task's last ticket.",
  "broken.refusedSince.number": "Its number, if it has one.",
  "broken.refusedSince.title": "Its title.",
  "broken.skippedSince": "The newest landings that have skipped the check since that pass.",
  "broken.skippedSince.ticket": "The ticket.",
  "broken.skippedSince.number": "Its task's number, if it has one.",
  "broken.skippedSince.title": "Its title.",
  "broken.failedReverts": "Those of the commits whose revert has failed the check too.",
  "broken.asked": "Who was asked to repair the branch.",
  ...within("broken.asked", ASKED),
  "broken.dueAt":
    "When this ticket's agent is asked if no repair has come, in milliseconds since 1970.",
  "broken.advice": "What to do, as lines of text.",
  changedMeanwhile:
    "Up to five files that other tasks have changed since this one's base, if a failing log mentions them or their `names`. It is no blame.",
  "changedMeanwhile.path": "The file.",
  "changedMeanwhile.how": "What the other task did to it. A rename is a removal and an addition.",
  "changedMeanwhile.task": "That task's number, if it has one.",
  "changedMeanwhile.ticket": "Its ticket.",
  "changedMeanwhile.title": "Its title.",
  "changedMeanwhile.hasLanded": "False while it is in the queue.",
  "changedMeanwhile.names": "The names in the errors that the file declared, or has begun to use.",
  "changedMeanwhile.names.name": "The name.",
  "changedMeanwhile.names.how":
    "What the other task did to its declaration. `used`: it added a use, and this task changed the declaration.",
  unconfirmedFailure:
    "While queued: a check has failed, but the ticket may still land. From `submit --background`, it is about an earlier task.",
  ...within("unconfirmedFailure", UNCONFIRMED_FAILURE),
  flaky: "Commands that failed and then passed on a retry.",
  flakyTests: "The tests that their output named.",
  skipped: "Required checks that did not run, because their `paths` do not apply to the ticket.",
  unchecked: "The ticket landed, and no check ran on it.",
  checksIgnored:
    "weave landed the ticket. It runs the ticket's own command, but not the checks in `agentq.json`.",
  missedChecks: "The required checks that weave left out. The command then exits 1.",
  urgent: "The ticket was submitted with `--urgent`.",
  allowProtected: "The ticket was submitted with `--allow-protected`.",
  decision: "`wait` adds this if the refused ticket was declined or given up.",
  "decision.ticket": "The ticket that was decided on.",
  "decision.candidate": "That ticket's commit.",
  "decision.by": "Who decided.",
  "decision.at": "When, in milliseconds since 1970.",
  "decision.kind": "What was decided.",
  "decision.as": "Only for an approval: the ticket that it queued.",
  "decision.reason": "Why the ticket was declined or given up. An approval lacks it.",
  "decision.cause": "Why `run` cancelled it.",
  approvedBy: "Who queued the ticket with `approve`.",
  method: "How the candidate was added, unless it was merged: `squash` or `rebase`.",
  machine: "The machine that ran the checks and has their log.",
  verified: "The commit that the checks ran on. In a batch it can be later than `landed`.",
  subject:
    "With `log --long`: the ticket's title, or else the candidate's subject. Null if it was not recorded.",
  author: "With `log --long`: the candidate's author. Null if it was not recorded.",
  worktree: "With `log --long`: git's name for the linked worktree that the ticket came from.",
  submittedAt: "With `log --long`: when the ticket was submitted, in milliseconds since 1970.",
  startedAt: "With `log --long`: when the work on its result began, in milliseconds since 1970.",
  endedAt: "With `log --long`: when its result was recorded, in milliseconds since 1970.",
  durationMs: "With `log --long`: how long its checks took.",
  withdrawn: "In `log`: it only made way for a repair of its task, or of one below.",
  replacedBy: "In `log`: the ticket of that repair, once it is queued.",
};
