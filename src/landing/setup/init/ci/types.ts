/** A CI configuration in a form that does not depend on the host. Each reason is a clause, that says what was seen, such as "its CI job starts postgres". */
import type { CheckKind, Kind } from "../kinds.ts";
import type { InitDocument } from "../schemas.ts";

export interface CiJob {
  /** The file that defines it. */
  readonly source: string;
  readonly name: string;
  /** Why its builds and tests cannot run on a lander. */
  readonly needs: string | null;
  readonly steps: readonly CiStep[];
  /** Its image, or an action that is not known, may install anything. */
  readonly hasUnreadInstall?: boolean;
  /** An earlier job or an action that `init` does not read may provide build output. */
  readonly mayGetOutput?: boolean;
  /** It runs on the team's own machines, which may have hardware that a lander lacks. */
  readonly isSelfHosted?: boolean;
}

export type CiStep = ShellStep | ActionStep;

export interface ShellStep {
  readonly script: string;
  readonly folder: string;
  readonly env: Readonly<Record<string, string>>;
  /** Why this step cannot run on a lander. */
  readonly needs: string | null;
  /** Why a change need not pass this step in CI. */
  readonly optional: string | null;
  /** Only some runs of the job have it, such as those with one value of the matrix. */
  readonly isConditional?: boolean;
}

/** A step that only the host can run. */
export interface ActionStep {
  readonly action: string;
  /** Whether later steps may depend on it. */
  readonly prepares: boolean;
}

/** Something that the project checks and `init` does not. */
export type LeftOut = Omit<NonNullable<InitDocument["leftOut"]>[number], "kinds"> & {
  readonly kinds: Kind[];
};

/** A part of a package's check. */
export interface Command {
  readonly run: string;
  readonly kinds: readonly CheckKind[];
  /** The variables with fixed values that the CI sets for it. */
  readonly env: Readonly<Record<string, string>>;
  /** The steps that its CI job runs first, and that were left out. */
  readonly skippedSteps: readonly string[];
  /** False for a task or script that is not known to run the package's own tests. */
  readonly isOwn: boolean;
  /** The calls of `git diff --exit-code` with which the CI follows it. */
  readonly diffs?: readonly string[];
  /** The paths from the top that those calls compare, if `regenerate` can do the same. */
  readonly comparedPaths?: readonly string[] | undefined;
}

export const isTest = ({ kinds }: Command): boolean => kinds.includes("tests");
export const isBuild = (one: Command): boolean => one.kinds.includes("build") && !isTest(one);

export const startsServices = (names: readonly string[]): string | null =>
  names.length > 0 ? `its CI job starts ${names.join(" and ")}` : null;

export const OPTIONAL = {
  mayFail: "CI allows it to fail",
  conditional: "CI runs it only under a condition",
  otherSystem: "it runs on another operating system",
  otherRepository: "it runs in another repository",
} as const;
