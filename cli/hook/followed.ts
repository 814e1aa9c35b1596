/**
 * The worktrees in which a session has worked. An event names only the folder that the program is in, and the agent may
 * work in another. Each session has a file in `sessions/` of the state directory, with one path on each line.
 */
import fs from "node:fs";
import { dirname, join, resolve } from "node:path";
import { loadStateDirectory } from "../../src/landing/client/commands/hook.ts";
import { type Worktree, worktreeAround } from "./worktree.ts";

/** Only the latest are followed, because each may cost a stop a look at its origin. */
const MAX_WORKTREES = 8;
const KEPT_MS = 30 * 24 * 3600_000;

/** It is found without a clone's settings, because a session may be outside every clone. */
function recordOf(session: string): string | null {
  const { AGENTQ_STATE, XDG_STATE_HOME, HOME } = process.env;
  const parent = XDG_STATE_HOME || HOME && join(HOME, ".local/state");
  const state = AGENTQ_STATE || parent && join(parent, "agentq");
  if (!state?.startsWith("/") || !/^[\w-]{1,200}$/.test(session)) return null;
  return resolve(state, "sessions", session);
}

function readPaths(session: string): string[] {
  const record = recordOf(session);
  if (record === null || !fs.existsSync(record)) return [];
  try {
    return [...new Set(fs.readFileSync(record, "utf8").split("\n").filter(Boolean))];
  } catch {
    return [];
  }
}

export function followedWorktrees(session: string): Worktree[] {
  return readPaths(session).flatMap((path) => {
    const worktree = worktreeAround(path);
    return worktree?.workTree === path ? [worktree] : [];
  }).slice(-MAX_WORKTREES);
}

/** @throws if the state directory cannot be written */
export async function follow(session: string, folders: readonly string[]): Promise<void> {
  const record = recordOf(session);
  if (record === null || folders.length === 0) return;
  const known = new Set(readPaths(session));
  const added = new Set(folders.flatMap((folder) => worktreeAround(folder)?.workTree ?? []));
  const lines = [...added].filter((top) => !known.has(top)).map((top) => `${top}\n`);
  if (lines.length === 0) return;
  const { keepOutOfCommits } = await loadStateDirectory();
  const directory = dirname(record);
  keepOutOfCommits(dirname(directory));
  fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
  fs.appendFileSync(record, lines.join(""));
  removeOldRecords(directory);
}

/** After the session's work there has landed, the next edits may be somebody else's. */
export function unfollow(session: string, workTree: string): void {
  const paths = readPaths(session);
  if (!paths.includes(workTree)) return;
  const lines = paths.filter((path) => path !== workTree).map((path) => `${path}\n`);
  fs.writeFileSync(recordOf(session)!, lines.join(""));
}

function removeOldRecords(directory: string): void {
  for (const name of fs.readdirSync(directory)) {
    const path = join(directory, name);
    if (Date.now() - fs.statSync(path).mtimeMs > KEPT_MS) fs.rmSync(path, { force: true });
  }
}
