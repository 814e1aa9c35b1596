/** A job's report, with what `status` and the page need besides. */
import type { JobReport } from "../rules/document.ts";

export interface ShownJob extends JobReport {
  /** It is a dead letter that nobody has retried or pruned. */
  readonly hasFailed: boolean;
  /** It waits for another try, because its agent has failed, as at a usage limit. */
  readonly isHeldUp: boolean;
  /** The flags that name its backend. */
  readonly where: string;
  /** It shows the job, with its next step. */
  readonly statusCommand: string;
  /** Reads the redacted, unified diff. It lacks the files whose change is too large to keep. */
  readDiff(): string | null;
}

export const needsPerson = ({ hasFailed, state, isSetAside }: ShownJob): boolean =>
  hasFailed || state === "needs-person" && !isSetAside;
