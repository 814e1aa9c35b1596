/** What the fields of `agentq.task-status/1` and `agentq.task/1` mean. */
import type { Descriptions } from "./paths.ts";

export const TASK_STATUS: Descriptions = {
  schema: "The name and version of this document.",
  number: "The number of the task's first ticket, which is the same in every clone.",
  branch: "The branch that it is for.",
  key: "The job of `submit --key`.",
  state:
    "What has become of it. `queued` covers all stages in the queue. It is over if this is not `queued` and `needs` is null.",
  landed: "The commit that it became on the branch, also if it was reverted since.",
  onBranch:
    "Whether the branch's tip still has the change that landed. Only `status N` and `status --key` examine that. It is null elsewhere, before a landing, and if later work has edited the same lines or undone only a part.",
  removed:
    "An accepted force-push has taken that commit off the branch. A rewritten copy may still be there.",
  checksIgnored: "weave landed it, which does not run the checks in `agentq.json`.",
  ticket: "The ticket that says what has become of it.",
  reason: "The reason of that ticket's result, or null while it waits.",
  feedback:
    "What the next agent needs, as text without agentq's commands: the failed check's report, the conflicts, the gate's findings or the requested changes. Only `status N` and `status --key` have it, while that ticket is refused or blocked, also during a repair.",
  endedAt: "When that result was recorded, in milliseconds since 1970.",
  updatedAt:
    "When the task was last queued, got a result, or was cancelled or reverted, in milliseconds since 1970.",
  title: "Its title, which by default is the subject of its commit.",
  message:
    "Up to 16,000 characters of its commit's message. Only the title if the ticket has no message, as after a purge.",
  author: "The author of its first ticket's commit.",
  worktree: "Git's name for the linked worktree that its first ticket came from.",
  needs: "What has to happen before it can land. Null while its ticket waits, and once it is over.",
  parent: "While it is open: the number of the unlanded task that it is stacked on.",
  includedIn: "The number of the task that it has become a part of, and whose state it shares.",
  claimedBy: "Who is repairing it.",
  reservedUntil: "Until when `reopen --next` leaves it alone, in milliseconds since 1970.",
  takeovers: "How often it was taken over, as its claim records.",
  command: "The command that moves it on, if there is one.",
  ended:
    "Set if it was cancelled or reverted. For a `refused` task, it is the request for changes.",
  "ended.by": "Who cancelled it, or the author of the revert.",
  "ended.reason": "The reason given for the cancellation, or the title of the revert.",
  "ended.cause": "Why `run` cancelled it, such as `pruned`.",
  "ended.at": "When it was cancelled or the revert landed, in milliseconds since 1970.",
  "ended.task": "The number of the revert's task. Null for a cancellation.",
  tickets: "Its tickets, oldest first.",
  "tickets.ticket": "The ticket's number.",
  "tickets.candidate": "The commit that was submitted.",
  "tickets.state": "What became of this ticket. It stays `landed` after a revert.",
  "tickets.reason": "The reason of its result, or null while it waits.",
  "tickets.submittedAt": "When it was submitted, in milliseconds since 1970.",
  "tickets.repairedBy": "Who has queued it as a repair of another clone's task.",
  "tickets.overrides": "How many findings and paths its `--accept` and `--drop` name.",
};

export const TASK: Descriptions = {
  schema: "The name and version of this document.",
  outcome:
    "What the command did. `restored`: a draft is back. `landed`: it is too late to reopen the task or to give it up. `none`, `later`: `reopen --next` has no task, or none yet.",
  task: "The name of the task in this clone, such as `t3`.",
  number: "The number of the task, which is the same in every clone.",
  refusal: "Why the last ticket did not land, unless this worktree has seen that.",
  failedOutput: "The output of the withdrawn ticket's unconfirmed failure.",
  title: "The task's title.",
  branch: "The branch that the work is for.",
  head: "The worktree's HEAD after the command.",
  merging: "True if a merge is in progress now.",
  conflicts: "The conflicts that are left to resolve.",
  "conflicts.path": "The file's path.",
  "conflicts.message": "What the conflict is.",
  "conflicts.lines": "The lines that the merge has marked, such as `3-7`.",
  "conflicts.changedBy": "Who changed those lines on the other side, where that is known.",
  "conflicts.changedBy.task":
    "The task's number. Null if no task is known, as after a direct push.",
  "conflicts.changedBy.commit": "The commit that has the change.",
  "conflicts.changedBy.title": "The task's title, or the commit's subject.",
  draft: "The draft that comes back by itself after the repair.",
  drafts: "This worktree's unfinished work that is set aside.",
  "drafts.draft": "The draft's name, such as `d1`.",
  "drafts.command": "The command that brings it back.",
  abandoned: "The names of the tasks or the draft that this call has given up.",
  queued: "The names of the tasks that this call has queued again.",
  retryAfterMs:
    "With the outcome `later`: how long it is until the first reserved task is free. Absent if all are in the queue.",
  hint: "What to do next.",
  warnings: "The warnings of this call.",
};
