/** Words the question about foreign commits. answers.ts decides what it recommends. */
import { spell, withCallerFlags } from "../../../../advice/spell.ts";
import { AgentqError } from "../../../../errors.ts";
import { shellWord } from "../../../../platform/process/shell-word.ts";
import { readDeclared } from "../../../clone/inventory/declared.ts";
import { submitFlags, type SubmitRequest } from "../../../clone/outbox/request.ts";
import { holds, newestOf } from "../../../clone/tasks/holdings.ts";
import { quoteTitle } from "../../../clone/tasks/naming.ts";
import { isInQueue } from "../../../clone/tasks/task.ts";
import { lastSeenTip } from "../../../clone/working-copy/switch/lines.ts";
import { shortIds } from "../../../integrate/earlier-work.ts";
import { summaryOf } from "../../../integrate/provenance/commits.ts";
import { derive } from "../../call/context.ts";
import { tasksOf } from "../../call/tasks.ts";
import { type Answer, type Answers, answersFor } from "./answers.ts";
import { findForeign } from "./foreign-commits.ts";
import { areUnderReview, type Foreign, listed, MAX_NAMED, type Question } from "./foreign.ts";
import { commandWithout } from "./set-aside.ts";
import type { Admission } from "./types.ts";
import { shortOid } from "../../../../git/objects/oid.ts";

interface Worded extends Answers {
  /** The commits that `setAside` leaves out. */
  readonly shown: readonly string[];
  readonly include: string;
  readonly flatten: string | null;
  readonly setAside: string | null;
}

export function foreignQuestion(
  admission: Admission,
  request: SubmitRequest,
  question: Question,
): AgentqError {
  const { context, place: { branch: target } } = admission;
  const { about, commits, branches, bases, method } = question;
  const { recommended, others, shown, include, flatten, setAside } = word(
    admission,
    request,
    question,
  );
  const restart = question.hasOwn
    ? `run ${spell("start")}, make the change there, and submit that.`
    : `leave them with ${spell("start")}`;
  const alone = setAside ? `run: ${setAside}` : restart;
  const submitTo = (branch: string): string =>
    spell("submit", submitFlags(request, context.repository().head().oid), { branch });
  const how = about === "elsewhere" ? "too" : "as a merge";
  const ifIncluded = `those commits belong on ${target}, land them ${how}: ${include}`;
  const conditions: Record<Answer, string[]> = {
    branch: bases.slice(0, MAX_NAMED).map((base) =>
      `your change is for ${base}, land it there: ${submitTo(base)}`
    ),
    include: [ifIncluded],
    flatten: flatten ? [`the branches will never be merged again, ${method} them: ${flatten}`] : [],
    setAside: [`those commits are no part of your task, ${alone}`],
  };
  const hint = [
    ...recommended === "include" ? [`If ${ifIncluded}`] : [],
    ...recommended === "setAside" ? [`To land only your own work on ${target}, ${alone}`] : [],
    ...others.flatMap((answer) => conditions[answer]).map((text) => `Only if ${text}`),
  ];
  const message = [`nothing was queued, because ${reasonOf(question, target)}`, ...shown];
  return new AgentqError("other-branch", message.join("\n  "), {
    hint: hint.join("\n"),
    details: {
      ...about === "elsewhere"
        ? { fetched: commits.slice(-100).map(({ commit }) => commit.oid), include }
        : { branches, command: include, ...(flatten && { flattenCommand: flatten }) },
      shown,
      ...(bases.length === 1 && { branchCommand: submitTo(bases[0]!) }),
      ...(setAside && { setAside }),
    },
  });
}

/** Completes "nothing was queued, because". */
function reasonOf({ about, branches, method }: Question, target: string | null): string {
  if (about === "elsewhere") return `commits from elsewhere would go to ${target} with yours:`;
  // A branch without settings squashes nothing, so only the branch is in question.
  if (method === undefined) return `this would take commits of ${listed(branches)} to ${target}:`;
  return `this would ${method} commits of ${listed(branches)} onto ${target}. ` +
    "A later merge of the branches could then bring deleted files back.";
}

/**
 * A clone of a feature branch is asked for the branch, and then about the fetched commits. This makes one stop of both.
 * @param upstream the branch that HEAD tracks
 */
export async function withNextQuestion(
  asked: Admission,
  request: SubmitRequest,
  first: AgentqError,
  upstream: string,
): Promise<AgentqError> {
  const branch = asked.place.branch!;
  const context = derive(asked.context, { branch });
  const admission = { ...asked, context };
  const below = tasksOf(context).list().filter((task) => isInQueue(task, asked.place))
    .flatMap(({ tickets }) => tickets)
    .flatMap(({ ticket, candidate }) => ticket === null ? [] : { commit: candidate });
  const question = await findForeign(admission, request, { below, stacked: request });
  if (question === null) return first;
  const next = withCallerFlags(() => ({ branch }), () => word(admission, request, question));
  const landing = [
    ["those commits belong there too", next.include],
    ["those commits should be squashed into it", next.flatten],
  ];
  const answers = areUnderReview(question)
    ? [["those commits are another task's", next.setAside ?? spell("start")], ...landing]
    : [...landing, ["those commits are another task's", next.setAside]];
  // Nothing says which branch the change is for, so no answer is safe to obey.
  const hint = [
    `Repeat the command with --branch ${shellWord(upstream)} if your change is for that branch.`,
    ...answers.filter(([, answer]) => answer).map(([condition, answer]) =>
      `Only if it is for ${branch}, and ${condition}, run: ${answer}`
    ),
  ].join("\n");
  const message = [first.message, ...next.shown].join("\n  ");
  return new AgentqError(first.code, message, { hint, details: first.details! });
}

function word(admission: Admission, request: SubmitRequest, question: Question): Worded {
  const { context, replace, after } = admission;
  const clone = context.repository();
  const { about, commits, method } = question;
  const { ofOriginHead, ...answers } = answersTo(admission, question);
  const idsOf = (some: readonly Foreign[]): string[] => some.map(({ commit }) => commit.oid);

  // The answer leaves out exactly the commits that the question lists.
  const left = answers.recommended === "setAside" ? ofOriginHead : commits;
  const shown = left.slice(-MAX_NAMED).map(({ commit: { oid }, source }) =>
    `${shortOid(oid)} ${quoteTitle(summaryOf(clone.objects, oid).subject)} (${source})`
  );
  if (left.length > MAX_NAMED) shown.push(`and ${left.length - MAX_NAMED} more`);
  const limit = about === "shared-branch" ? Infinity : undefined;
  const offersSetAside = question.hasOwn &&
    [answers.recommended, ...answers.others].includes("setAside");

  const again = submitFlags(request, clone.head().oid);
  const included = [...request.includes ?? [], ...newestOf(clone, idsOf(commits))];
  return {
    ...answers,
    shown,
    include: about === "shared-branch"
      ? spell("submit", again, { merge: true })
      : spell("submit", again, { replace, after }, { include: shortIds(included) }),
    flatten: method === undefined ? null : spell("submit", again, { flatten: true }),
    setAside: offersSetAside ? commandWithout(admission, request, idsOf(left), limit) : null,
  };
}

function answersTo(
  { context, session }: Admission,
  question: Question,
): Answers & { readonly ofOriginHead: readonly Foreign[] } {
  const { commits, areNamed, hasOwn, bases, lasting } = question;
  const clone = context.repository();
  const usual = session!.queue.defaultBranch!;
  const isOn = (branch: string, { version }: Foreign): boolean => {
    const tip = lastSeenTip(clone, context.remote, branch);
    return tip !== null && holds(clone, tip, version.oid);
  };
  const isTargetDeclared = usual.namedBy !== null && session!.queue.isDefault;
  const ofOriginHead = isTargetDeclared ? commits.filter((one) => isOn(usual.head, one)) : [];
  const { line, tracked } = readDeclared(clone, context.remote);
  const isByOther = ({ commit }: Foreign): boolean => !commit.isByUser && !commit.isMerge;
  const wereCheckedOut = areUnderReview(question);
  const isResumed = context.branch !== null && tracked !== null &&
    ![usual.branch, usual.head, ...lasting].includes(tracked) &&
    commits.every((one) => isOn(tracked, one) && !isOn(usual.branch, one) && !isByOther(one));
  const answers = answersFor({
    wereOnlyRead: wereCheckedOut && !hasOwn && !isResumed,
    wereCheckedOut,
    areNamed: areNamed || ofOriginHead.length === commits.length && line === usual.head,
    beganOnOriginHead: ofOriginHead.length > 0 &&
      (bases.length === 0 || bases.includes(usual.head)) &&
      !ofOriginHead.some(({ version }) => version.isMadeInWorktree),
    beganOnOtherBranch: bases.length > 0,
    isResumed,
    hasOtherAuthor: commits.some(isByOther),
  });
  return { ...answers, ofOriginHead };
}
