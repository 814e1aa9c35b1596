/** Decides which command runs a test file. */

/**
 * - `quick`: `npm test`. Such a file needs only Node, git and a shell: no root, network or git history.
 * - `fixed`: `.ci/run`. With the quick files, these are its fixed set.
 * - `rest`: `npm run test:all` and `.ci/run --all`, which also run the fixed set. `.ci/run` runs such a file if it has changed.
 * - `manual`: only a command that names its path.
 */
export type Suite = "quick" | "fixed" | "rest" | "manual";

/**
 * A key is the start of a path below tests/, and the longest match decides. A file without a match is in `fixed`.
 * An extra file is in `rest`, unless it is manual or its key ends with `.extra.`.
 */
export const SUITES: Readonly<Record<string, Suite>> = {
  "acceptance/shell-http.": "quick",
  "advice/": "quick",
  "e2e/shared-tasks/main-use.": "quick",
  "e2e/shared-tasks/safeguards.": "quick",
  "git/objects.": "quick",
  "git/refs.": "quick",
  "git/repository.": "quick",
  "landing/": "quick",
  "merge/": "quick",
  "queuefs/control.": "quick",
  "queuefs/named-queue.": "quick",
  "queuefs/sqlite-place.": "quick",
  "queuefs/store.": "quick",
  "queuefs/worker.": "quick",
  "run/": "quick",
  "store/": "quick",

  // These need namespaces, ssh-keygen and gpg, or mounts.
  "landing/queue/lander-liveness.": "fixed",
  "landing/lander/methods/signing.": "fixed",
  "store/init.": "fixed",

  // These are the costliest of their folder.
  "landing/checks/runner.": "fixed",
  "landing/checks/settings.": "fixed",
  "landing/clone/tasks/checkpoint.": "fixed",
  "landing/lander/defects.": "fixed",
  "landing/lander/passing-refusal.": "fixed",
  "landing/lander/rebases.": "fixed",
  "landing/lander/train/delays.": "fixed",
  "landing/lander/train/probes.": "fixed",
  "landing/lander/train/rules.": "fixed",
  "landing/lander/train/unchecked.": "fixed",
  "landing/queue/chain.": "fixed",

  // These need services, packaging or the last release.
  "e2e/package/": "rest",
  "released/": "rest",
  "services/": "rest",

  // These find faults that the other files of the fixed set miss.
  "landing/lander/train/simulation.extra.": "fixed",
  "released/stored-data/": "fixed",

  // With the stored data, these pin what a script can rely on.
  "released/meanings.": "fixed",
  "released/surface.": "fixed",

  // These install gigabytes of compilers.
  "ecosystems/": "manual",
  // These need a repository on a host.
  "scratch/": "manual",
};

/** The end of `npm test` prints this. */
export const LEFT_OUT =
  "most end-to-end and git tests, slow fault matrices, and all that need root, the last release or programs such as sshd and Redis";

/** Such a file holds slow fault matrices, unusual set-ups or rare damage. It is never quick. */
export const isExtra = (file: string): boolean => file.endsWith(".extra.test.ts");

export function suiteOf(file: string): Suite {
  const match = Object.keys(SUITES).filter((start) => file.startsWith(`tests/${start}`)).sort().at(
    -1,
  );
  const suite = match === undefined ? "fixed" : SUITES[match]!;
  if (suite === "manual" || match?.endsWith(".extra.")) return suite;
  return isExtra(file) ? "rest" : suite;
}
