/** What a module in this folder knows about its agent program. */
import type { Environment, Start } from "../../base/adapter.ts";

/** How the program says that a start has ended. `cause` is in its own words. */
export type Verdict =
  | { readonly kind: "done" }
  | { readonly kind: "failed" | "login"; readonly cause?: string | undefined }
  | {
    readonly kind: "limit";
    readonly cause?: string | undefined;
    readonly resetsAt: number | null;
  };

/** Receives what the program reports along the way. No text is redacted yet. */
export interface Transcript {
  /** The last reply is the summary. */
  reply(text: string): void;
  note(text: string): void;
  call(tool: string, subject: string | undefined): void;
  denial(tool: string, subject: string | undefined): void;
  cost(usd: number): void;
}

export interface Reader {
  /** Gets each line of standard output as parsed JSON. */
  read(value: unknown): void;
  /** Returns null if the program has given no result in the known form. */
  verdict(status: number, stderr: string): Verdict | null;
}

export interface Program {
  readonly reportsCost: boolean;
  /** The files and folders of a project from which it takes permissions, hooks or servers. */
  readonly settings: readonly string[];
  /** @throws {BrokenSettings} */
  command(start: Start): { readonly args: readonly string[]; readonly env?: Environment };
  reader(transcript: Transcript, env: Environment): Reader;
}
