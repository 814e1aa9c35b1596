/** What `init --try` adds to the document of `init`. */
import * as z from "zod/mini";

export const trial = z.object({
  outcome: z.enum(["passed", "failed", "unchecked"]),
  report: z.string(),
  /** The likely causes of a failure, with their remedies. */
  advice: z.array(z.string()),
});
