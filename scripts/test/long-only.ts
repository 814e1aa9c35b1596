/**
 * The costly repeats that only `test:long` plays. Each has a test of the same behaviour that stays in CI.
 * An entry or a key is the start of a path below tests/.
 */
import { FURTHER_ROWS } from "./further-rows.ts";

/** These run at the quick size only if the command names a path, or in `.ci/run` if they have changed. */
export const LONG_FILES: readonly string[] = [
  // The fakes of hosts/ and plain git servers play these stories, and gitea-contract covers Gitea's API.
  "services/gitea-labels.",
  "services/gitea-self-test.",
  "services/gitea-story.",
  // landing/lander/train/screening covers this.
  "acceptance/crowd.",
  // e2e/setup/trial has the origin that init makes, acceptance/mcp the worktrees, and e2e/setup/fresh-clone/ pytest.
  "acceptance/pytest-no-remote.",
  // These test other tests.
  "landing/lander/train/planted-faults.",
  "services/gitea-scratch.",
];

/** Each pattern matches a part of a test's own name, so it must not begin with `^`. */
export const LONG_TESTS: readonly (readonly [string, readonly RegExp[]])[] = Object.entries(
  FURTHER_ROWS,
);

/** Matches the names of the file's tests that only `test:long` plays, if it has any. */
export function longTestsOf(file: string): RegExp | undefined {
  const patterns = LONG_TESTS.flatMap(([start, names]) =>
    file.startsWith(`tests/${start}`) ? names : []
  );
  if (patterns.length === 0) return undefined;
  return new RegExp(patterns.map(({ source }) => source).join("|"));
}
