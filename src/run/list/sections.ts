/** Makes one job of each section of a plan whose boxes are steps. */
import { invalid, type Item } from "./item.ts";

export interface Heading extends Omit<Item, "details"> {
  readonly level: number;
  /** The number of its last line. */
  readonly end: number;
}

export interface Outline {
  readonly headings: readonly Heading[];
  /** In the order of their lines. */
  readonly boxes: readonly Item[];
}

/** A section without a box is no item. One without an open box is ticked. */
export function sectionsOf(
  { headings, boxes }: Outline,
  level: number,
  text: string,
  name: string,
): Item[] {
  // An editor that trims lines must not change a job's text.
  const lines = text.split("\n").map((line) => line.trimEnd());
  const borders = headings.filter((heading) => heading.level <= level);
  const items = new Map<Heading, Item>();
  let next = 0;
  for (const { line, isTicked = false } of boxes) {
    while (next < borders.length && borders[next]!.line < line) next++;
    const heading = borders[next - 1];
    if (heading?.level !== level) {
      if (isTicked) continue;
      const problem = `has an open box outside the sections of level ${level}`;
      const hint = `Put it below a heading that begins with ${"#".repeat(level)}, ` +
        "remove the box, or correct --job-heading.";
      throw invalid(name, line, problem, hint);
    }
    if (heading.plainTitle === "") {
      throw invalid(name, heading.line, "has a heading without a title", "Give the job a title.");
    }
    const known = items.get(heading);
    const end = (borders[next]?.line ?? Infinity) - 1;
    const details = known?.details ??
      lines.slice(heading.end, end).join("\n").replace(/^\n+/, "");
    items.set(heading, { ...heading, details, isTicked: isTicked && known?.isTicked !== false });
  }
  return [...items.values()];
}
