/** Draws the plot of docs/performance.md, for checks of ten minutes. */

/** A queue that checks one ticket at a time can land no more than this in an hour. */
const SERIAL = 6;

const COLOURS = ["#0969da", "#8250df", "#1a7f37"];

export type Point = readonly [agents: number, landings: number];

/** @param curves the points of each line, by its label */
export function plotLandings(curves: ReadonlyMap<string, readonly Point[]>): string {
  const points = [...curves.values()].flat();
  const sizes = [...new Set(points.map(([agents]) => agents))];
  const [fewest, most] = [Math.min(...sizes), Math.max(...sizes)];
  const steps = Math.floor(Math.max(...points.map(([, landings]) => landings)) / 25) + 1;
  const x = (agents: number): number => Math.round(50 + 470 * agents / most);
  const y = (landings: number): number => Math.round(290 - 230 * landings / steps / 25);
  const text = (left: number, top: number, words: string | number, anchor = "middle"): string =>
    `<text x="${left}" y="${top}" text-anchor="${anchor}">${words}</text>`;
  const line = (through: readonly Point[], colour: string, width: number): string => {
    const corners = through.map(([agents, landings]) => `${x(agents)},${y(landings)}`).join(" ");
    return `<polyline points="${corners}" fill="none" stroke="${colour}" stroke-width="${width}"/>`;
  };
  const hasRoomAbove = ([agents, landings]: Point): boolean =>
    !points.some(([at, more]) => at === agents && more > landings && y(landings) - y(more) < 22);
  return [
    '<svg xmlns="http://www.w3.org/2000/svg" width="640" height="340" font-family="sans-serif" font-size="13">',
    '<rect width="640" height="340" fill="white"/>',
    text(320, 26, "Landings an hour (simulated): ten-minute checks, 5% bad tickets"),
    ...Array.from({ length: steps + 1 }, (_, step) => step * 25).flatMap((level) => [
      line([[0, level], [most, level]], "#ddd", 1),
      text(42, y(level) + 4, level, "end"),
    ]),
    ...sizes.map((agents) => text(x(agents), 308, agents)),
    ...[...curves].flatMap(([label, curve], i) => [
      line(curve, COLOURS[i]!, 3),
      ...curve.map(([agents, landings]) =>
        `<circle cx="${x(agents)}" cy="${y(landings)}" r="4" fill="${COLOURS[i]}"/>`
      ),
      // The curves start so close together that their first numbers would overlap.
      ...curve.slice(1).filter(hasRoomAbove).map(([agents, landings]) =>
        text(x(agents), y(landings) - 8, Math.round(landings))
      ),
      text(x(curve.at(-1)![0]) + 12, y(curve.at(-1)![1]) + 4, label, "start"),
    ]),
    line([[fewest, SERIAL], [most, SERIAL]], "#bc4c00", 3),
    text(x(most) + 12, y(SERIAL) + 4, `one by one: ${SERIAL}`, "start"),
    text(x(most / 2), 330, "Agents"),
    "</svg>\n",
  ].join("\n");
}
