/** The top of the report: what needs a person. */
import { spell } from "../../advice/spell.ts";
import { formatDuration } from "../../platform/format.ts";
import { describeAsked } from "./activity.ts";
import { type Markup, markup } from "./html.ts";
import type { Jobs } from "./jobs.ts";
import type { OpenResult } from "./open-tasks.ts";
import type { Bypassed, StatusDocument } from "./schemas.ts";
import { describeProcess } from "../queue/chain/process-name.ts";
import { shortOid } from "../../git/objects/oid.ts";

const MAX_TASKS = 50;
const MAX_LABEL = 200;

export interface Attention {
  /** The last result of each open task, newest first. */
  readonly open?: readonly OpenResult[];
  readonly branchFailure?: StatusDocument["branchFailure"];
  readonly paused?: StatusDocument["paused"];
  readonly bypassed?: Bypassed | undefined;
  readonly jobs?: Pick<Jobs, "needsPerson" | "section"> | null;
}

const needsApproval = ({ status }: OpenResult): boolean => status.needs === "approval";

export function attentionSection(
  { open = [], branchFailure, paused, bypassed, jobs }: Attention,
  now: number,
): Markup {
  const parts = [
    branchFailure && brokenSection(branchFailure),
    paused && pausedSection(paused),
    taskSection("approvals", "Waiting for approval", open.filter(needsApproval), now),
    taskSection("open", "Refused and not repaired", open.filter((one) => !needsApproval(one)), now),
    bypassed && bypassedSection(bypassed),
  ].filter((part) => !!part);
  const calm = !jobs?.needsPerson &&
    markup`<p class="section dim">Nothing here needs a person.</p>`;
  return markup`<div id="attention">${parts.length > 0 ? parts : calm}</div>`;
}

function brokenSection(
  { ticket, command, asked }: NonNullable<Attention["branchFailure"]>,
): Markup {
  const check = command !== null && markup`<code>${command.slice(0, MAX_LABEL)}</code> fails. `;
  const next = markup`${asked ? describeAsked(asked) : ""}To see the failure, run <code>${
    spell("show", ticket)
  }</code>`;
  return markup`<section id="broken" class="section"><h2>The branch fails its own checks</h2><p>${check}${next}</p></section>`;
}

function pausedSection({ by, reason }: NonNullable<Attention["paused"]>): Markup {
  const who = describeProcess(by).slice(0, MAX_LABEL);
  const why = reason && `: ${reason.slice(0, MAX_LABEL)}`;
  const next = markup`To continue, run <code>${spell("resume")}</code>`;
  return markup`<section id="paused" class="section"><h2>Landing is paused by ${who}${why}</h2><p>${next}</p></section>`;
}

function taskSection(
  id: string,
  heading: string,
  tasks: readonly OpenResult[],
  now: number,
): Markup | null {
  if (tasks.length === 0) return null;
  const rows = tasks.slice(0, MAX_TASKS).map((task) => taskRow(task, now));
  const more = tasks.length > MAX_TASKS &&
    markup`<p class="dim">For all of them, run <code>${spell("log", { open: true })}</code></p>`;
  return markup`<section id="${id}" class="section"><h2>${heading}: ${tasks.length}</h2>${rows}${more}</section>`;
}

function taskRow(finished: OpenResult, now: number): Markup {
  const {
    result: { message: { ticket, files = [] } },
    subject,
    worktree,
    author,
    status: { number, state },
    endedAt,
  } = finished;
  const cells = [
    subject ?? "",
    [worktree ?? author, `task ${number}`].filter(Boolean).join(" · "),
    needsApproval(finished) ? files.join(", ") : state,
    endedAt === null ? "" : `${formatDuration(now - endedAt)} ago`,
  ].map((text) => markup`<span>${text.slice(0, MAX_LABEL)}</span>`);
  const next = spell(needsApproval(finished) ? "approve" : "show", ticket);
  return markup`<div class="row task"><a href="#ticket-${ticket}">${ticket}</a>${cells}<code>${next}</code></div>`;
}

function bypassedSection({ count, commits }: Bypassed): Markup {
  const rows = commits.map(({ commit, author, subject }) =>
    markup`<p><code>${shortOid(commit)}</code> ${subject} <span class="dim">${author}</span></p>`
  );
  const more = count > rows.length &&
    markup`<p class="dim">${count - rows.length} older ones are not shown.</p>`;
  return markup`<section id="bypassed" class="section"><h2>Commits that bypassed the queue: ${count}</h2>${rows}${more}</section>`;
}
