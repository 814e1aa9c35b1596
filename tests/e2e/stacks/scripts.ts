/** Shell scripts for the agents of ../submit/world.ts. */

/** Resolves the conflict in the file `list`, and keeps every line once. */
export const KEEP_BOTH = `grep -Ev '^[<=>|]{7}' list | awk '!seen[$0]++' > ~/both; cp ~/both list`;

/** Queues a task that adds one file. */
export const queue = (title, file, flags = "") =>
  `echo '${title}' > ${file}; agentq submit -m '${title}' --no-wait ${flags}`;

/** The commands that a hint offers, in order. */
export const commandsIn = (text) => [...text.matchAll(/run: (agentq .*)/g)].map(([, line]) => line);
