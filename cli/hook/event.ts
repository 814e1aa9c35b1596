/**
 * Reads an agent program's event, and finds its worktrees. This runs after every tool call, so it loads little,
 * and checks the few fields that it needs without zod.
 */
import type { Buffer } from "node:buffer";
import { isDue } from "../../src/landing/client/commands/hook.ts";
import { follow, followedWorktrees } from "./followed.ts";
import { activityOf, mayHaveActivity } from "./tool-calls.ts";
import { type Worktree, worktreeAround } from "./worktree.ts";

export interface HookEvent {
  /** The program's name for the event. */
  readonly name: string;
  readonly isStop: boolean;
  /** Whether all edits are finished. Claude Code lists a teammate as running even while it is idle. */
  readonly isFinished: boolean;
  readonly isCursor: boolean;
  readonly session: string;
  /** Those that the event names, and then those in which the session has worked. */
  readonly worktrees: readonly Worktree[];
  /** The worktree in which the agent's next command runs, if that is known. */
  readonly current: Worktree | null;
}

type Input = Readonly<Record<string, unknown>>;

const AFTER_TOOLS = ["PostToolBatch", "PostToolUse", "AfterTool", "postToolUse"];
const STOPS = ["Stop", "AfterAgent", "stop"];

const listIn = (value: unknown): unknown[] => Array.isArray(value) ? value : [];

const HEAD_BYTES = 4096;

/**
 * Whether the event's text shows that nothing is due. A tool's output can be megabytes, and parsing it would
 * cost more than the rest of the call.
 */
export function isPlainlyIdle(bytes: Buffer): boolean {
  // Only a key before any nested value is certain to be the event's own.
  const [head = ""] = /^\{[^{]*/.exec(bytes.toString("utf8", 0, HEAD_BYTES)) ?? [];
  const [, folder] = /"cwd": ?"([^"\\]+)"/.exec(head) ?? [];
  const [, session] = /"session_id": ?"([^"\\]+)"/.exec(head) ?? [];
  if (folder === undefined || session === undefined) return false;
  if (bytes.includes('"workspace_roots"') || mayHaveActivity(bytes)) return false;
  return ![worktreeAround(folder), ...followedWorktrees(session)].some((one) =>
    one && isDue(one.gitDir)
  );
}

/** Also records where the tool calls have worked. Null if the event is not for agentq. @throws if it is no JSON object */
export async function readEvent(bytes: Buffer): Promise<HookEvent | null> {
  const input: Input = JSON.parse(bytes.toString().replace(/^\uFEFF/, ""));
  const name = String(input.hook_event_name);
  const isStop = STOPS.includes(name);
  if (isStop ? !isFinalStop(input) : !AFTER_TOOLS.includes(name)) return null;
  // An agent that plans can neither repair nor submit, and the edits are not its own.
  if (input.permission_mode === "plan") return null;

  const session = String(input.session_id ?? input.conversation_id ?? "");
  const folders = [input.cwd, ...listIn(input.workspace_roots)].filter(Boolean).map(String);
  const named = folders.map(worktreeAround);
  const event = {
    name,
    isStop,
    isFinished: isStop && !runs(input, "teammate"),
    isCursor: "cursor_version" in input,
    session,
    current: (input.cwd || folders.length === 1) && named[0] || null,
  };
  if (input.agent_id) {
    // In a shared worktree, a subagent would take its parent's notice, or reopen a task under its parent's edits.
    const own = named.find((one) => one?.workTree.endsWith(String(input.agent_id)));
    return own ? { ...event, worktrees: [own] } : null;
  }
  // Without the record, the hook still serves the folders of the event.
  await follow(session, activityOf(input, folders[0] ?? "/")).catch(() => {});
  const all = [...named.filter((one) => one !== null), ...followedWorktrees(session)];
  return { ...event, worktrees: [...new Map(all.map((one) => [one.workTree, one])).values()] };
}

/** False if the user has interrupted Cursor, or if other agents are at work whose end brings another stop. */
function isFinalStop(input: Input): boolean {
  const { status = "completed" } = input;
  return status === "completed" && !runs(input, "subagent") && !runs(input, "workflow");
}

function runs({ background_tasks }: Input, wanted: string): boolean {
  return listIn(background_tasks).some((task) => {
    const { type, status } = Object(task);
    return type === wanted && (status === "pending" || status === "running");
  });
}
