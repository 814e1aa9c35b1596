/** An origin has no `agentq.json` by default. The files that scripts/test/plan.ts lists also run with that of `init`. */
import process from "node:process";
import { initialSettings } from "../../../src/landing/setup/init/initial-settings.ts";
import { LONG, sample } from "../../helpers/size.ts";

export const WITH_INIT = process.env.AGENTQ_TEST_SETTINGS === "init";

/** Thins out a costly matrix in that second run, except under `test:long`. */
export const sampleWithInit = <T>(items: readonly T[], step: number): T[] =>
  sample(items, WITH_INIT ? step : 1);

/** Except under `test:long`, a test that is declared through this takes part only in that second run. */
export const onlyWithInit = <T>(declare: T): T | (() => void) =>
  WITH_INIT || LONG ? declare : () => {};

/** What `init` writes for a project with this check. */
export const initFiles = (run: string): Record<string, string> => ({
  "agentq.json": JSON.stringify(initialSettings({ verify: [{ run }] }, null, false)),
});
