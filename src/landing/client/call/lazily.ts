/** Lets a step read objects that the call's clone has yet to fetch. */
import { withLazyFetch } from "../../../git/objects/lazy-fetch.ts";
import type { Context } from "./context.ts";

/** Repeats `work` after fetching what a partial clone lacks. */
export function lazily<T>(context: Context, work: () => T | Promise<T>): Promise<T> {
  const { objects } = context.repository();
  const { signal } = context;
  return withLazyFetch(
    work,
    async (oids) => (await context.origin()).fetch(oids, objects, { signal }),
  );
}
