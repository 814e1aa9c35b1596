/**
 * Tells a job's task from that of another job with the same id. Each commit of a job's clone has the job's token in a
 * trailer (hooks.ts), so the token is published with the key, whoever submits.
 */
import { isAgentqError } from "../../errors.ts";
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import { shellWord } from "../../platform/process/shell-word.ts";
import { type Job } from "../rules/fold.ts";
import type { MarkedCommit } from "../rules/history.ts";
import { ownerOf, type Stamp } from "../rules/owner.ts";
import { type Landing, taskOrNull } from "./landing.ts";
import { digestsOf, matches, type Wording } from "./wording.ts";

export interface Claimant {
  readonly token?: string | undefined;
  readonly job: Job;
}

export interface Stamped {
  readonly id: string;
  readonly token: string;
  readonly title?: string | undefined;
  readonly plainTitle?: string | undefined;
  readonly job?: Pick<Job, "wording">;
}

function trailersOf({ id, token, title, plainTitle, job }: Stamped): string[] {
  const digests = title === undefined
    ? []
    : digestsOf({ title, plainTitle, wording: job?.wording });
  return [`Job-Stamp: ${token}`, `Job-Id: ${id}`, ...digests.map((one) => `Job-Digest: ${one}`)];
}

/** Reads the trailers of each job in a commit's message. */
export const jobsIn = (message: string): MarkedCommit["jobs"] =>
  [...message.matchAll(/^Job-Stamp: (\w+)\nJob-Id: (.+)((?:\nJob-Digest: \w+)*)$/gm)]
    .map(([, stamp, id, rest]) => ({
      id: id!,
      stamp: stamp!,
      digests: rest!.split("\nJob-Digest: ").slice(1),
    }));

/** Adds them to the message's own trailers, as the hook does, which a tool may have displaced. */
export function withTrailers(message: string, job: Stamped): string {
  const hasTrailers = /\n\n(?:[\w-]+: .*\n)*[\w-]+: .*$/.test(message);
  return `${message}${hasTrailers ? "\n" : "\n\n"}${trailersOf(job).join("\n")}`;
}

/**
 * The end of a `prepare-commit-msg` hook. The trailers join the message's own trailers, because git and hosts read only
 * the last paragraph. Without git, a paragraph counts as trailers if all of its lines are.
 */
export const addingTrailers = (job: Stamped): string =>
  `[ -n "$2" ] || exit 0
message= place=title
while IFS= read -r line || [ -n "$line" ]; do
  message="$message$line
"
  case $place:$line in
    *"${trailersOf(job)[0]}"*) exit 0 ;;
    title: | gap: | text: | trailers:) place=gap ;;
    title:* | text:* | trailers:[[:blank:]]*) ;;
    *:"BREAKING CHANGE: "* | *:"(cherry picked from commit "*) place=trailers ;;
    *) case \${line%%: *} in "$line" | *[!A-Za-z0-9-]*) place=text ;; *) place=trailers ;; esac ;;
  esac
done <"$1"
[ -n "$message" ] || exit 0
printf %s "$message" >"$1"
git interpret-trailers --in-place --no-divider --where end --if-exists add --if-missing add \\
  ${
    trailersOf(job).map((line) => `--trailer ${shellWord(line)}`).join(" ")
  } "$1" 2>/dev/null && exit
[ $place = trailers ] || echo >>"$1"
printf '%s\\n' ${trailersOf(job).map(shellWord).join(" ")} >>"$1"
`;

/** A repair may have replaced the task's message, and a purge removes it. Then its commits still have the trailers. */
async function valuesOf(
  landing: Landing,
  task: TaskStatusDocument,
  name: string,
): Promise<string[]> {
  const valuesIn = (message: string): string[] =>
    [...message.matchAll(new RegExp(`^${name}: (\\w+)$`, "gm"))].map(([, value]) => value!);
  if (valuesIn(task.message).length > 0) return valuesIn(task.message);
  const candidates = [
    ...new Set([...task.tickets.map(({ candidate }) => candidate), task.landed ?? []].flat()),
  ];
  const commits = await landing.withOrigin((origin) => origin.readCommits(candidates))
    // A purge removes those that have not landed.
    .catch((error) => isAgentqError(error) && !error.retryable ? null : Promise.reject(error));
  return [...commits?.values() ?? []].flatMap((data) => valuesIn(new TextDecoder().decode(data)));
}

/** Whether the task was made for this text. Without a digest, only its title can show that, and a purge removes even that. */
export async function isTaskOfText(
  landing: Landing,
  task: TaskStatusDocument,
  item: Wording,
): Promise<boolean> {
  const digests = await valuesOf(landing, task, "Job-Digest");
  if (digests.length > 0) return matches(digests, item);
  return ["", item.title, item.plainTitle].includes(task.title);
}

/** Whose token the task has. A task that the job's record names counts as stamped by the job. */
export async function stampOf(
  landing: Landing,
  task: TaskStatusDocument,
  { token, job }: Claimant,
): Promise<Stamp> {
  if (job.task === task.number) return "own";
  if (job.replaces === task.number) return "other";
  const tokens = await valuesOf(landing, task, "Job-Stamp");
  if (tokens.length === 0) return "none";
  return tokens.some((one) => one === token) ? "own" : "other";
}

/**
 * `ownerOf`, outside a delivery.
 * @param item the job's item. Any task with that text is then its own.
 */
export async function isOwnTask(
  landing: Landing,
  task: TaskStatusDocument,
  claimant: Claimant,
  item?: Wording,
): Promise<boolean> {
  const stamp = claimant.token === undefined ? "none" : await stampOf(landing, task, claimant);
  const isSame = stamp !== "own" && item !== undefined && await isTaskOfText(landing, task, item);
  const evidence = { stamp, job: claimant.job, isRetried: false, isByHand: false } as const;
  return ownerOf(task, { ...evidence, text: isSame ? "same" : null }) === "own";
}

/** The task with the job's id as its key, unless that is another job's. */
export async function ownTask(
  landing: Landing,
  claimant: Claimant & { readonly id: string },
): Promise<TaskStatusDocument | null> {
  const task = await taskOrNull(landing, claimant.id);
  return task !== null && await isOwnTask(landing, task, claimant) ? task : null;
}
