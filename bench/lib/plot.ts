/** Draws the plot of docs/performance.md, for checks of ten minutes. */

/** A queue that checks one ticket at a time can land no more than this in an hour. */
const SERIAL = 6;

export function plotLandings(
  measured: readonly (readonly [agents: number, landings: number])[],
): string {
  const points = measured.map(([agents, landings]) => [agents, Math.round(landings)] as const);
  const [[fewest], [most, landed]] = [points[0]!, points.at(-1)!];
  const steps = Math.floor(Math.max(...points.map(([, landings]) => landings)) / 25) + 1;
  const x = (agents: number): number => Math.round(50 + 470 * agents / most);
  const y = (landings: number): number => Math.round(290 - 230 * landings / steps / 25);
  const text = (left: number, top: number, words: string | number, anchor = "middle"): string =>
    `<text x="${left}" y="${top}" text-anchor="${anchor}">${words}</text>`;
  const line = (through: typeof points, colour: string, width: number): string => {
    const corners = through.map(([agents, landings]) => `${x(agents)},${y(landings)}`).join(" ");
    return `<polyline points="${corners}" fill="none" stroke="${colour}" stroke-width="${width}"/>`;
  };
  return [
    '<svg xmlns="http://www.w3.org/2000/svg" width="640" height="340" font-family="sans-serif" font-size="13">',
    '<rect width="640" height="340" fill="white"/>',
    text(320, 26, "Landings an hour (simulated): ten-minute checks, 5% bad tickets"),
    ...Array.from({ length: steps + 1 }, (_, step) => step * 25).flatMap((level) => [
      line([[0, level], [most, level]], "#ddd", 1),
      text(42, y(level) + 4, level, "end"),
    ]),
    line(points, "#0969da", 3),
    ...points.flatMap(([agents, landings]) => [
      `<circle cx="${x(agents)}" cy="${y(landings)}" r="4" fill="#0969da"/>`,
      text(x(agents), y(landings) - 10, landings),
      text(x(agents), 308, agents),
    ]),
    text(x(most) + 12, y(landed) + 4, "agentq", "start"),
    line([[fewest, SERIAL], [most, SERIAL]], "#bc4c00", 3),
    text(x(most), y(SERIAL) - 8, `a serial queue: at most ${SERIAL}`, "end"),
    text(x(most / 2), 330, "Agents"),
    "</svg>\n",
  ].join("\n");
}
