/** Decides which command runs a test file. */

/**
 * - `quick`: `npm test`. Such a file needs only Node, git and a shell: no root, network or git history.
 * - `rest`: `npm run test:all` and CI, which also run the quick files.
 * - `manual`: only a command that names its path.
 */
export type Suite = "quick" | "rest" | "manual";

/** A key is the start of a path below tests/, and the longest match decides. A file without a match is in `rest`. */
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
  "landing/queue/lander-liveness.": "rest",
  "landing/lander/methods/signing.": "rest",
  "store/init.": "rest",

  // These are the costliest of their folder.
  "landing/checks/runner.": "rest",
  "landing/checks/settings.": "rest",
  "landing/clone/tasks/checkpoint.": "rest",
  "landing/lander/defects.": "rest",
  "landing/lander/passing-refusal.": "rest",
  "landing/lander/rebases.": "rest",
  "landing/lander/train/delays.": "rest",
  "landing/lander/train/probes.": "rest",
  "landing/lander/train/rules.": "rest",
  "landing/lander/train/unchecked.": "rest",
  "landing/queue/chain.": "rest",

  // These install gigabytes of compilers.
  "ecosystems/": "manual",
  // These need a repository on a host.
  "scratch/": "manual",
};

/** The end of `npm test` prints this. */
export const LEFT_OUT =
  "most end-to-end and git tests, slow fault matrices, and all that need root, earlier releases or programs such as sshd and Redis";

/** Such a file holds slow fault matrices, unusual set-ups or rare damage. It is never quick. */
export const isExtra = (file: string): boolean => file.endsWith(".extra.test.ts");

export function suiteOf(file: string): Suite {
  const match = Object.keys(SUITES).filter((start) => file.startsWith(`tests/${start}`)).sort().at(
    -1,
  );
  const suite = match === undefined ? "rest" : SUITES[match]!;
  return suite === "quick" && isExtra(file) ? "rest" : suite;
}
