/** Scripts for the agents of `withWorld`. */
import { withWorld } from "../submit/world.ts";

/** Like `withWorld`, on a branch that has `db/schema` and reviews that folder. */
export const withReview = (body) =>
  withWorld(async (world) => {
    await world.ada(`
      mkdir db; seq 20 > db/schema; sed -i '1a "review": ["/db"],' agentq.json
      git add -A; git commit -qm Review; git push -q`);
    await world.ben("git pull -q");
    await body(world);
  });

/** Runs a command on a terminal of 80 columns. */
export const onTerminal = (command) => `script -qec 'stty cols 80 rows 50; ${command}' /dev/null`;

/** Gives the AGE column of the table at the start of `text` a fixed width and value. */
export function withoutAges(text) {
  const lines = text.replaceAll("\r", "").split("\n");
  const { index, 0: heading } = /AGE +/.exec(lines[0]);
  return lines.map((line, row) => {
    if (row >= lines.indexOf("")) return line;
    const age = line.slice(index, index + heading.length).trim().replace(/^\d.*s$/, "1s");
    return line.slice(0, index) + age.padEnd(5) + line.slice(index + heading.length);
  }).join("\n");
}
