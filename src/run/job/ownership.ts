/**
 * Tells a job's task from that of another job with the same id. Each commit of a job's clone has the job's token in a
 * trailer (hooks.ts), so the token is published with the key, whoever submits.
 */
import { isAgentqError } from "../../errors.ts";
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import type { Job } from "../rules/fold.ts";
import type { Landing } from "./landing.ts";

const trailerOf = (token: string): string => `Job-Stamp: ${token}`;

/** Adds the token to the message's own trailers, as the hook does, which a tool may have displaced. */
export function withTrailer(message: string, token: string): string {
  const hasTrailers = /\n\n(?:[\w-]+: .*\n)*[\w-]+: .*$/.test(message);
  return `${message}${hasTrailers ? "\n" : "\n\n"}${trailerOf(token)}`;
}

/**
 * The end of a `prepare-commit-msg` hook. The trailer joins the message's own trailers, because git and hosts read only
 * the last paragraph. Without git, a paragraph counts as trailers if all of its lines are.
 */
export const addingTrailer = (token: string): string =>
  `[ -n "$2" ] || exit 0
trailer='${trailerOf(token)}' message= place=title
while IFS= read -r line || [ -n "$line" ]; do
  message="$message$line
"
  case $place:$line in
    *"$trailer"*) exit 0 ;;
    title: | gap: | text: | trailers:) place=gap ;;
    title:* | text:* | trailers:[[:blank:]]*) ;;
    *:"BREAKING CHANGE: "* | *:"(cherry picked from commit "*) place=trailers ;;
    *) case \${line%%: *} in "$line" | *[!A-Za-z0-9-]*) place=text ;; *) place=trailers ;; esac ;;
  esac
done <"$1"
[ -n "$message" ] || exit 0
printf %s "$message" >"$1"
git interpret-trailers --in-place --no-divider --where end --if-exists add --if-missing add \\
  --trailer "$trailer" "$1" 2>/dev/null && exit
[ $place = trailers ] || echo >>"$1"
echo "$trailer" >>"$1"
`;

const tokensIn = (message: string): string[] =>
  [...message.matchAll(/^Job-Stamp: (\w+)$/gm)].map(([, token]) => token!);

/** A repair may have replaced the task's message, and then its commits still have the token. */
async function tokensOf(landing: Landing, task: TaskStatusDocument): Promise<string[]> {
  if (tokensIn(task.message).length > 0) return tokensIn(task.message);
  const candidates = [...new Set(task.tickets.map(({ candidate }) => candidate))];
  const commits = await landing.withOrigin((origin) => origin.readCommits(candidates))
    // A purge removes them.
    .catch((error) => isAgentqError(error) && !error.retryable ? null : Promise.reject(error));
  return [...commits?.values() ?? []].flatMap((data) => tokensIn(new TextDecoder().decode(data)));
}

/** A task without any token is the job's only if the record shows that the key was free when the agent began. */
export async function isOwnTask(
  landing: Landing,
  task: TaskStatusDocument,
  token: string | undefined,
  job: Pick<Job, "task" | "hasBegun">,
): Promise<boolean> {
  if (job.task === task.number) return true;
  const tokens = await tokensOf(landing, task);
  return tokens.length > 0 ? tokens.some((one) => one === token) : job.hasBegun;
}
