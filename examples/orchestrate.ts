/**
 * Runs each job in a clone of its own, gives a refused job one repair, and prints each job's fate.
 * See docs/guides/scripting.md.
 *
 * A job whose agent fails or makes no edits is `unsubmitted`, and one whose agent fails in a repair is `reopened`.
 * Its clone stays in clones/, where the next start runs a failed agent again. Delete the clone to start that job afresh.
 *
 *   bun orchestrate.ts URL AGENT jobs.json
 */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { isAgentqError, openClient, type TaskStatusDocument as Task } from "agentq";

const [remote, agent, file] = process.argv.slice(2) as [string, string, string];
const jobs: Record<string, string> = JSON.parse(readFileSync(file, "utf8"));
const client = await openClient();
const tasks = new Map<string, Task>();
/** The jobs that this run has given up. The next run tries them again. */
const stuck = new Set<string>();

async function cloneFor(key: string): Promise<string> {
  const directory = resolve("clones", `job-${encodeURIComponent(key)}`);
  if (existsSync(directory)) return directory;
  // A clone that a kill has cut short must not pass for the agent's work.
  const partial = resolve("clones", "partial");
  rmSync(partial, { recursive: true, force: true });
  await client.clone(remote, { directory: partial });
  renameSync(partial, directory);
  return directory;
}

function runAgent(key: string, cwd: string, input: string): void {
  // If the agent submits by itself, the key finds that task.
  const env = { ...process.env, AGENTQ_KEY: key };
  const { status, signal, error } = spawnSync(agent, { cwd, env, input, stdio: ["pipe", 2, 2] });
  if (status !== 0) throw new Error(`the agent failed: ${status ?? signal ?? error?.message}`);
}

async function submit(key: string, message: string): Promise<void> {
  const repo = await cloneFor(key);
  // If only the submit failed, the agent must not do its work twice.
  const marker = join(repo, ".git/agent-finished");
  if (!existsSync(marker)) runAgent(key, repo, message);
  writeFileSync(marker, "");
  // If the agent's own submit was refused, another ticket would only use up the repair.
  if ((await findTask(key))?.needs === "repair") return;
  await client.submit({ repo, key, message, noWait: true });
}

async function repair({ key, number, ticket, needs, message }: Task): Promise<void> {
  const repo = await cloneFor(key!);
  const { result } = await client.show(ticket, { repo });
  await client.reopen(number, { repo });
  if (needs === "repair") runAgent(key!, repo, `${message}\n\nIt was refused:\n${result?.report}`);
  const next = await client.submit({ repo, noWait: true });
  if (next.ticket === ticket) throw new Error("the repair changed nothing");
}

/** One job's failure must not stop the others. Its edits stay in its clone. */
function giveUp(key: string, error: Error): void {
  stuck.add(key);
  console.error(`${key}: ${error.message}`);
}

async function findTask(key: string): Promise<Task | null> {
  try {
    return await client.task({ key }, { remote });
  } catch (error) {
    if (isAgentqError(error, "task-unknown")) return null;
    throw error;
  }
}

const wantsRepair = ({ key, needs, tickets }: Task): boolean =>
  !stuck.has(key!) && (needs === "requeue" || (needs === "repair" && tickets.length < 2));
const isBusy = (): boolean =>
  [...tasks.values()].some((task) => task.state === "queued" || wantsRepair(task));

for (const [key, message] of Object.entries(jobs)) {
  if (!await findTask(key)) await submit(key, message).catch((error) => giveUp(key, error));
}
for (const key of Object.keys(jobs)) {
  const task = await findTask(key);
  if (task) tasks.set(key, task);
}

if (isBusy()) {
  await client.tasks({
    remote,
    follow: true,
    since: "1h",
    async onResult(task) {
      const { key } = task;
      if (key === null || !tasks.has(key)) return true;
      tasks.set(key, task);
      if (wantsRepair(task)) await repair(task).catch((error) => giveUp(key, error));
      return isBusy(); // False ends the stream.
    },
  });
}

for (const key of Object.keys(jobs)) {
  const task = await findTask(key);
  console.log(key, task?.state ?? "unsubmitted", task?.landed ?? "-");
}
await client.close();
