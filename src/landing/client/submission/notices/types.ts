/** What a notice takes and gives. */
import type { Context } from "../../call/context.ts";
import type { TaskClaim } from "../../../clone/tasks/claim.ts";
import type { Admitted } from "../admit/types.ts";
import type { Prepared } from "../types.ts";
import type { ChangedFile } from "./changed-files.ts";

export interface Submission {
  readonly context: Context;
  readonly admitted: Admitted;
  readonly prepared: Prepared;
  /** The submitter has passed `-m`. */
  readonly hasMessage: boolean;
  /** Null if the request has no contents to describe. */
  readonly task: TaskClaim | null;
  readonly files: readonly ChangedFile[];
}

/** Returns the text of a warning, or null if there is nothing to say. */
export type Notice = (submission: Submission) => string | null | Promise<string | null>;
