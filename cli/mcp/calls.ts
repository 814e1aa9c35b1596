/**
 * Answers every tool call within a time limit. `submit` and `wait` stop waiting in time by themselves.
 * Work that cannot be split, such as a large push, goes on after the answer, and the same call joins it.
 */
import type { CallToolResult } from "@modelcontextprotocol/server";
import { Buffer } from "node:buffer";
import { AgentqError } from "../../src/errors.ts";
import { toAgentqError } from "../output/errors.ts";
import { withoutCredentials } from "../output/redact.ts";
import { fit, fitPage, MAX_NOTICE_BYTES } from "./size.ts";
import type { Tool } from "./tools.ts";
import type { Worktree, WorktreeChooser } from "./worktree.ts";

/** The fractions of the limit after which a tool stops waiting, and after which the call is answered anyway. */
const [WAIT_SHARE, ANSWER_SHARE] = [0.75, 0.95];

/** What a result says besides the client's document. */
interface Remarks {
  readonly repo: string | null;
  readonly warnings: string[];
  readonly notices: string[];
}

interface Work {
  readonly remarks: Remarks;
  readonly result: Promise<CallToolResult>;
  readonly abort: AbortController;
  /** The requests that are waiting for `result`. */
  readonly waiters: Set<AbortSignal>;
}

type Input = Record<string, unknown>;
type Caller = (tool: Tool, input: Input, cancelled: AbortSignal) => Promise<CallToolResult>;

/** @param limit seconds */
export function createCaller(limit: number, chooseWorktree: WorktreeChooser): Caller {
  const inProgress = new Map<string, Work>();

  function start(key: string, tool: Tool, input: Input, worktree: Worktree): Work {
    const { repo, branch, ...own } = input;
    const abort = new AbortController();
    const waiters = new Set<AbortSignal>();
    const remarks: Remarks = { repo: worktree.path, warnings: [...worktree.warnings], notices: [] };
    const offset = Number(input.offset ?? 0);
    const bound: typeof fit = (document) =>
      tool.paged ? fitPage(document, input.patch ? "patch" : tool.paged, offset) : fit(document);
    const result = tool.run(own, limit * WAIT_SHARE, {
      repo: repo === undefined ? undefined : worktree.path!,
      branch: branch as string | undefined,
      signal: abort.signal,
      onProgress({ kind, text }) {
        if (kind === "line") remarks.notices.push(text);
        else if (kind === "warn" || kind === "remedy") remarks.warnings.push(text);
      },
      // A result that nobody receives stays in the outbox, where the repeated call finds it.
      onResult: () => waiters.size > 0,
    }).then((document) => answer(document, remarks, bound), (error) => failure(error, remarks))
      .finally(() => inProgress.delete(key));
    const work = { remarks, result, abort, waiters };
    inProgress.set(key, work);
    return work;
  }

  return async (tool, input, cancelled) => {
    let worktree: Worktree;
    try {
      worktree = chooseWorktree(input.repo as string | undefined);
    } catch (error) {
      return failure(error, { repo: null, warnings: [], notices: [] });
    }
    const key = JSON.stringify([tool.name, worktree.path, { ...input, repo: undefined }]);
    const { remarks, result, abort, waiters } = inProgress.get(key) ??
      start(key, tool, input, worktree);
    const onCancel = () => {
      waiters.delete(cancelled);
      if (waiters.size === 0) abort.abort();
    };
    waiters.add(cancelled);
    cancelled.addEventListener("abort", onCancel);
    const overdue = Promise.withResolvers<CallToolResult>();
    const timer = setTimeout(() => {
      // There may be no ticket to wait for yet, and a repeated submit commits any new edits.
      const hint = `Call ${tool.name} again with the same arguments, before you edit any file. ` +
        "It resumes this work.";
      const message = `${tool.name} is still in progress`;
      const error = new AgentqError("wait-timeout", message, { hint, retryable: true });
      overdue.resolve(failure(error, remarks));
    }, Math.min(limit * ANSWER_SHARE * 1000, 0x7fffffff));
    try {
      return await Promise.race([result, overdue.promise]);
    } finally {
      clearTimeout(timer);
      waiters.delete(cancelled);
      cancelled.removeEventListener("abort", onCancel);
    }
  };
}

/** Builds a result: the document, a text copy for clients without structured content, and the progress notices. */
function answer(given: object, remarks: Remarks, bound = fit): CallToolResult {
  const { warnings: own = [] } = given as { warnings?: string[] };
  // Some hosts show the model only the structured content, so warnings must be in it.
  const warnings = [...new Set(withoutCredentials([...remarks.warnings, ...own]))];
  const document = bound({
    ...given,
    repo: remarks.repo,
    ...(warnings.length > 0 && { warnings }),
  });
  const notices = Buffer.from(withoutCredentials(remarks.notices).join("\n"));
  const texts = [JSON.stringify(document), notices.subarray(-MAX_NOTICE_BYTES).toString()];
  return {
    content: texts.filter((text) => text !== "").map((text) => ({ type: "text", text })),
    structuredContent: document,
  };
}

function failure(thrown: unknown, remarks: Remarks): CallToolResult {
  const error = withoutCredentials(toAgentqError(thrown).toJSON());
  return { ...answer({ schema: "agentq.error/1", error }, remarks), isError: true };
}
