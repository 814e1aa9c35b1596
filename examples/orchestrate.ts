/**
 * Runs four jobs at a time, each as the script in docs/guides/scripting.md does, and prints each job's fate.
 * The clones stay in clones/, for the work of an agent that has failed.
 *
 *   bun orchestrate.ts URL AGENT jobs.json
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { isAgentqError, openClient } from "agentq";

const [url, agent, file] = process.argv.slice(2) as [string, string, string];
const jobs = Object.entries<string>(JSON.parse(readFileSync(file, "utf8")));
const client = await openClient();

async function runAgent(key: string, cwd: string, input: string): Promise<void> {
  // If the agent submits by itself, the key finds that task.
  const env = { ...process.env, AGENTQ_KEY: key };
  const child = spawn(agent, { cwd, env, stdio: ["pipe", 2, 2] });
  // An agent may exit without reading its input.
  child.stdin!.on("error", () => {}).end(input);
  const [status, signal] = await once(child, "exit");
  if (status !== 0) throw new Error(`the agent failed: ${status ?? signal}`);
}

function nullIfUnknown(error: unknown): null {
  if (isAgentqError(error, "task-unknown")) return null;
  throw error;
}

/** @throws if the change has not landed */
async function runJob(key: string, prompt: string): Promise<void> {
  const repo = mkdtempSync(resolve("clones", "job-"));
  await client.clone(url, { directory: repo, depth: 1 });
  for (let attemptsLeft = 3;; attemptsLeft--) {
    const result = await client.wait({ key }, { repo }).catch(nullIfUnknown);
    if (result?.outcome === "landed") return;
    const task = await client.task({ key }, { repo }).catch(nullIfUnknown);
    const isRepairable = task === null || task.needs === "repair" || task.needs === "requeue";
    if (attemptsLeft === 0 || !isRepairable) {
      throw new Error(`${task?.state}\n${task?.feedback ?? ""}`.trim());
    }
    if (task) await client.reopen({ key }, { repo, takeOver: true });
    const refusal = task?.feedback &&
      `If files have conflict markers, only resolve those. Otherwise fix this:\n${task.feedback}`;
    await runAgent(key, repo, `${prompt}\n${refusal ?? ""}`);
    await client.submit({ repo, key, message: prompt, noWait: true });
  }
}

async function work(): Promise<void> {
  while (jobs.length > 0) {
    const [key, prompt] = jobs.shift()!;
    try {
      await runJob(key, prompt);
      console.log(`${key}: landed`);
    } catch (error) {
      console.log(`${key}: ${(error as Error).message}`);
      process.exitCode = 1;
    }
  }
}

mkdirSync("clones", { recursive: true });
await Promise.all([work(), work(), work(), work()]);
await client.close();
