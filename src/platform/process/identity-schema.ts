/** A `ProcessIdentity` as locks and claims store it. */
import * as z from "zod/mini";

export const identitySchema = z.object({
  pid: z.int(),
  startTime: z.nullable(z.string()),
  pidNamespace: z.nullable(z.string()),
  bootId: z.nullable(z.string()),
  host: z.string(),
});
