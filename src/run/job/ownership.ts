/**
 * Tells a job's task from that of another job with the same id. Each commit of a job's clone has the job's token in a
 * trailer (hooks.ts), so the token is published with the key, whoever submits.
 */
import { isAgentqError } from "../../errors.ts";
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import type { Cache } from "../clone/cache.ts";
import type { JobRecord } from "../worker/records.ts";
import type { UseClient } from "../clone/source.ts";

export const trailerOf = (token: string): string => `Job-Stamp: ${token}`;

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

export const taskOrNull = (use: UseClient, key: string): Promise<TaskStatusDocument | null> =>
  use((client) => client.task({ key })).catch((error) =>
    isAgentqError(error, "task-unknown") ? null : Promise.reject(error)
  );

/** A repair may have replaced the task's message, and then its commits still have the token. */
async function tokensOf(cache: Cache, { message, tickets }: TaskStatusDocument): Promise<string[]> {
  if (tokensIn(message).length > 0) return tokensIn(message);
  const candidates = [...new Set(tickets.map(({ candidate }) => candidate))];
  const commits = await cache.withOrigin((origin) => origin.readCommits(candidates))
    // A purge removes them.
    .catch((error) => isAgentqError(error) && !error.retryable ? null : Promise.reject(error));
  return [...commits?.values() ?? []].flatMap((data) => tokensIn(new TextDecoder().decode(data)));
}

/** A task without any token is the job's only if the record shows that the key was free when the agent began. */
export async function isOwnTask(
  cache: Cache,
  task: TaskStatusDocument,
  job: Pick<JobRecord, "token" | "task" | "hasBegun">,
): Promise<boolean> {
  if (job.task === task.number) return true;
  const tokens = await tokensOf(cache, task);
  return tokens.length > 0 ? tokens.includes(job.token) : job.hasBegun;
}
