/** Keeps the warnings that a call prints, so that its document can have them too. */
import type { Context } from "./context.ts";
import type { Call } from "./options.ts";

/** From here on, the call's warnings are also added to the list that this returns. */
export function collectWarnings(context: Context): string[] {
  const warnings: string[] = [];
  const { progress } = context;
  function warn(text: string): void {
    if (warnings.includes(text)) return;
    warnings.push(text);
    progress.warn(text);
  }
  Object.assign(context, { progress: { ...progress, warn } });
  return warnings;
}

/** Runs `work`, and adds each warning that it has printed to the document that it reports and returns. */
export async function reportingWarnings<D extends { warnings?: string[] | undefined }>(
  context: Call<D>,
  work: () => Promise<D>,
): Promise<D> {
  const printed = collectWarnings(context);
  const { report } = context;
  function complete(document: D): D {
    if (printed.length === 0) return document;
    return { ...document, warnings: [...new Set([...document.warnings ?? [], ...printed])] };
  }
  context.report = (document, details) => report(complete(document), details);
  return complete(await work());
}
