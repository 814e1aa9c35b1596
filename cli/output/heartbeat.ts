/** A regular line in a pipe, for programs that end a silent command. Gemini CLI does so after five minutes. */
import type { ProgressEvent } from "../../src/landing/client/commands/mod.ts";

const EVERY_MINUTES = 2;
const MAX_ACTIVITY_LENGTH = 120;

export interface Heartbeat {
  /** Remembers the current activity, which the next line names. */
  onProgress(event: ProgressEvent): void;
  stop(): void;
}

export function startHeartbeat(print: (line: string) => void): Heartbeat {
  let minutes = 0;
  let activity = "";
  const timer = setInterval(() => {
    minutes += EVERY_MINUTES;
    const characters = [...activity.split("\n")[0]!];
    const shown = characters.slice(0, MAX_ACTIVITY_LENGTH).join("");
    const cut = characters.length > MAX_ACTIVITY_LENGTH ? "…" : "";
    print(`still waiting after ${minutes} minutes${shown && `: ${shown}${cut}`}`);
  }, EVERY_MINUTES * 60_000);
  return {
    onProgress({ kind, text, summary = text }) {
      if (kind === "update") activity = summary;
    },
    stop: () => clearInterval(timer),
  };
}
