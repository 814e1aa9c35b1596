/** Takes a stored report apart. Landers of every version store it as text, and only this file knows their sentences. */

const CONFLICT_LIST = /^The candidate \w+ conflicts with the branch at \w+:((?:\n {2}.*)*)\n?/m;
const CONFLICT_ITEM = /^ {2}(.+?) \((?:(binary)|[a-z /-]+)(?:, lines [^)]*)?\)(?:: (.*))?$/gm;

/** What a report says about each conflicted file beyond its lines, by its shown path, and the text around that list. */
export function splitConflicts(
  report: string,
): { details: Map<string, string | undefined>; rest: string } {
  const items = [...(CONFLICT_LIST.exec(report)?.[1] ?? "").matchAll(CONFLICT_ITEM)];
  return {
    details: new Map(items.map(([, path, binary, detail]) => [path!, detail ?? binary])),
    rest: report.replace(CONFLICT_LIST, "").trimEnd(),
  };
}
