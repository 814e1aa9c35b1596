/** `warm --here`: gives the current worktree its dependencies and local files. It needs no origin. */
import fs from "node:fs";
import { join } from "node:path";
import { AgentqError, attempt } from "../../../../errors.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import { originUrl } from "../../../../git/transport/origin.ts";
import { ignoredPaths } from "../../../checks/checkouts/ignored-paths.ts";
import { copyLocalFiles, findLocalFiles } from "../../../checks/checkouts/local-files.ts";
import { holds } from "../../../clone/tasks/holdings.ts";
import { branchConfigAt } from "../../../settings/branch-config.ts";
import type { WarmDocument } from "../../../setup/init/schemas.ts";
import { branchCopy } from "../../call/branch-copy.ts";
import type { Call } from "../../call/options.ts";
import { warnOnceInto } from "../../call/session.ts";
import { installHere, type StepReport } from "./install-here.ts";
import { hasPackages, placeIn, stepsOf } from "./steps.ts";
import { readRecord } from "./record.ts";
import { configIn } from "./work-tree-config.ts";

/** @throws `not-a-repository`, `usage`, `pins-invalid`, `io-error` */
export async function warmHere(context: Call<WarmDocument>): Promise<WarmDocument> {
  const { signal, progress } = context;
  const clone = context.repository();
  if (clone.workTree === null) {
    throw new AgentqError("usage", "--here fills a work tree, and this repository has none", {
      hint: "Run it in a clone that is not bare.",
    });
  }
  const warnings: string[] = [];
  const warn = warnOnceInto(context, warnings);
  const config = configIn(clone.workTree);
  const localFiles = provideLocalFiles(clone, config.localFiles ?? [], warn);
  const tip = attempt(() => branchCopy(context, clone).tip) ?? null;
  // A task must not lift the sandbox of its branch.
  const ofBranch = attempt(() => branchConfigAt(clone.objects, tip));
  const head = clone.head().oid;
  const isOnBranch = head === null || tip !== null && holds(clone, tip, head);
  const sandbox = ofBranch?.sandbox.length ? ofBranch.sandbox : config.sandbox;
  const decoder = new TextDecoder();
  const { steps, report } = await installHere(clone, { ...config, sandbox }, {
    ...{ signal, warn, onStart: (command) => progress.line(`running ${command}`) },
    hasCommits: !isOnBranch,
    tip,
    state: attempt(() => context.stateDirectory) ?? null,
    url: attempt(() => originUrl(clone, context.remote)) ?? null,
    onOutput: (chunk) => progress.stream(decoder.decode(chunk, { stream: true })),
  });
  const outcome = outcomeOf(steps);
  const document: WarmDocument = {
    ...{ schema: "agentq.warm/1", outcome, isReady: outcome !== "failed" },
    ...{ branch: null, tip: null, checks: [], here: { steps, localFiles }, report, warnings },
  };
  await context.report(document);
  return document;
}

function outcomeOf(steps: readonly StepReport[]): WarmDocument["outcome"] {
  const outcomes = steps.map(({ outcome }) => outcome === "copied" ? "installed" : outcome);
  const gravestFirst = ["failed", "installed", "kept", "up-to-date"] as const;
  return gravestFirst.find((one) => outcomes.includes(one)) ?? "no-setup";
}

/** Copies those that the worktree lacks from the clone's main one, and returns their paths. */
function provideLocalFiles(
  clone: Repository,
  paths: readonly string[],
  warn: (text: string) => void,
): string[] {
  const top = clone.workTree!;
  const isThere = (path: string): boolean =>
    attempt(() => fs.lstatSync(join(top, path))) !== undefined;
  const isIgnored = ignoredPaths(clone, top);
  const absent = paths.filter((path) => !isThere(path));
  for (const path of absent.filter((one) => !isIgnored(one))) {
    warn(`${path} was not copied, because no ignore rule covers it in this worktree`);
  }
  const missing = absent.filter((path) => isIgnored(path));
  const { files } = findLocalFiles(clone, missing);
  copyLocalFiles(top, files);
  const copied = files.map(({ path }) => path).filter(isThere);
  for (const path of missing.filter((one) => !copied.includes(one))) {
    warn(
      `"localFiles" names ${path}, but the clone's main worktree has no such ignored file of at most 1 MiB`,
    );
  }
  return copied;
}

/** Whether the settings install into a work tree, and nobody has done that in this one. It never throws. */
export function lacksPackages(clone: Repository): boolean {
  return attempt(() => {
    if (clone.workTree === null) return false;
    const place = placeIn(clone);
    const record = readRecord(clone);
    return stepsOf(clone, configIn(clone.workTree)).some(({ command, folders }) => {
      const expected = folders(place);
      const needsNone = record.commands[command]?.isEmpty === true;
      return expected.length > 0 && !needsNone && !expected.some((one) => hasPackages(place, one));
    });
  }) ?? false;
}
