/** Builds a command from a function that calls the client. */
import { fstatSync } from "node:fs";
import { AgentqError, isAgentqError } from "../src/errors.ts";
import { type Client, createClient } from "../src/landing/client/commands/mod.ts";
import type { ResultDocument } from "../src/landing/client/commands/schemas.ts";
import { whenWaiting } from "../src/platform/waiting.ts";
import { readJobs } from "../src/run/client.ts";
import { sourceOf } from "./args/settings.ts";
import { type CommandModule, type Flags, GLOBAL_FLAGS } from "./args/spec.ts";
import type { Context } from "./context.ts";
import { type Heartbeat, startHeartbeat } from "./output/heartbeat.ts";
import { describeResult, type Layout } from "./output/landing.ts";
import { createShortOutput, failureExcerpt, MAX_LINES } from "./output/short.ts";
import { isRoutine, needsNoAction } from "./output/states.ts";
import { isOutputComplete } from "./output/write.ts";

export interface Run {
  readonly context: Context;
  readonly client: Client;
  readonly args: readonly string[];
  readonly flags: Flags;
  /** The command's own flags in camel case. The client validates them. */
  readonly options: Record<never, never>;
  /**
   * Prints a document. `human` receives the number of lines that it may use. Returns false if the output was
   * incomplete, so that the outbox keeps the record.
   */
  print(document: unknown, human: (room: number) => string): boolean;
  /** Describes a result without the warnings that were printed on stderr already. */
  describe(result: ResultDocument, layout?: Layout): string;
}

/** The exit code for each outcome of a ticket. */
export const EXIT = { landed: 0, refused: 1, queued: 3 } as const;

/** A landing that has missed required checks is no success. */
export const exitOf = (
  { outcome, missedChecks }: { outcome: keyof typeof EXIT; missedChecks?: string[] | undefined },
): number => missedChecks ? EXIT.refused : EXIT[outcome];

/**
 * What a command prints if stderr is not a terminal and no flag asks for more. Unless that is everything,
 * a terminal shows the output of checks in one updating line.
 */
type Piped = "everything" | "no check output" | "short";

/** The first test avoids creating the stream, which is slow. */
const isTerminal = (stream: "stdout" | "stderr"): boolean =>
  fstatSync(stream === "stdout" ? 1 : 2).isCharacterDevice() && process[stream].isTTY === true;

export function command(
  body: (run: Run) => Promise<number>,
  piped: Piped = "everything",
): CommandModule {
  return {
    async run(context, args, flags) {
      const { settings, signal, progress } = context;
      const streams = piped === "everything" || context.verbose || flags.progress;
      const isFull = streams || isTerminal("stderr");
      const short = !isFull && piped === "short" ? createShortOutput(progress) : null;
      if (short) whenWaiting((text) => text && short.onProgress({ kind: "line", text }));
      let heartbeat: Heartbeat | undefined;
      const warned = new Set<string>();
      const namesBranch = settings.branch !== undefined && sourceOf(flags, "branch") === null;
      const client = createClient(
        {
          ...settings,
          signal,
          onProgress(event) {
            const { text } = event;
            heartbeat?.onProgress(event);
            const isWarning = event.kind === "warn";
            if (isWarning && isRoutine(text)) return;
            if (isWarning && !flags.watch && !flags.follow) warned.add(text);
            const kind = isWarning && needsNoAction(text) ? "line" : event.kind;
            if (short) short.onProgress({ ...event, kind });
            else if (kind !== "stream") progress[kind](text);
            else if (streams) progress.stream(text, event.label);
            else if (isFull) progress.glimpse(text, event.label);
          },
        },
        context.repositoryOrNull,
        namesBranch,
        readJobs,
      );
      const options = Object.fromEntries(
        Object.entries(flags).filter(([name, value]) =>
          value !== undefined && !GLOBAL_FLAGS.some((flag) => flag.name === name)
        )
          .map(([name, value]) => [name.replace(/-(.)/g, (_, next) => next.toUpperCase()), value]),
      );
      const print: Run["print"] = (document, human) => {
        const { outcome } = (document ?? {}) as { outcome?: string };
        const limit =
          MAX_LINES[outcome === "refused" || outcome === "unchecked" ? "failure" : "success"];
        const room = streams || isFull && limit === MAX_LINES.success
          ? Infinity
          : short?.flush(limit) ?? limit;
        context.print(document, () => human(room));
        return isOutputComplete();
      };
      const describe: Run["describe"] = (result, layout) =>
        describeResult(
          {
            ...result,
            warnings: result.warnings?.filter((one) => !warned.has(one) && !isRoutine(one)),
          },
          { ...layout, isTerminal: isTerminal("stdout") },
        );
      try {
        if (piped === "short" && !isTerminal("stderr")) heartbeat = startHeartbeat(progress.line);
        return await body({ context, client, args, flags, options, print, describe });
      } catch (error) {
        const room = short?.flush(MAX_LINES.failure) ?? MAX_LINES.failure;
        if (!streams && isAgentqError(error, "hook-failed")) {
          // The hook's output was not streamed. The error and its hint take two more lines.
          const output = String(error.details?.output ?? "").trimEnd();
          progress.stream(failureExcerpt(output, room - 2, "--progress prints more").join("\n"));
        }
        throw error;
      } finally {
        heartbeat?.stop();
      }
    },
  };
}

/** A ticket number as an argument. @throws `usage` */
export function ticketNumber(text: string | undefined): number {
  if (text === undefined || !/^\d{1,15}$/.test(text)) {
    throw new AgentqError("usage", `${JSON.stringify(text ?? "")} is not a ticket number`);
  }
  return Number(text);
}

const isTaskName = (text = ""): text is `t${number}` => /^t\d+$/.test(text);

/** A ticket number or a task's name as an argument. @throws `usage` */
export const ticketOrTask = (text = ""): number | `t${number}` =>
  isTaskName(text) ? text : ticketNumber(text);

/** A ticket number, a task's name or a commit id as an argument. The client decides about a long number. @throws `usage` */
function ticketOrCommit(text = ""): number | string {
  if (isTaskName(text) || /^[0-9a-f]{7,64}$/i.test(text)) return text;
  if (/^\d+$/.test(text)) return ticketNumber(text);
  throw new AgentqError(
    "usage",
    `${JSON.stringify(text)} is not a ticket number, or a commit id of 7 to 64 digits`,
  );
}

/** What a command's argument or its `--key` names, and its other options. @throws `usage` */
export function targetOf<T extends object>(
  text: string | undefined,
  { key, ...options }: T & { readonly key?: string },
): [target: number | string | { key: string }, options: T] {
  if ((text === undefined) === (key === undefined)) {
    throw new AgentqError("usage", "name either a ticket, a commit or --key");
  }
  return [key === undefined ? ticketOrCommit(text) : { key }, options as T];
}
