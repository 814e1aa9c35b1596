/** Writes the hook of `init --hook`. It never changes a hook that exists. */
import fs from "node:fs";
import { dirname, join } from "node:path";
import type { Repository } from "../../../../git/repository/repository.ts";
import { writingTo } from "../../../../platform/fs/durable.ts";
import type { InitDocument } from "../schemas.ts";
import { readText } from "../work-tree-project.ts";
import { examineHook } from "./examine.ts";
import { hookPlace } from "./place.ts";
import {
  hookScript,
  type HookTarget,
  INCLUDED_FILE,
  includedScript,
  INCLUDING_HOOK,
} from "./script.ts";

/** @throws `io-error` */
export async function installPushHook(
  repository: Repository,
  top: string,
  target: HookTarget,
  warnings: string[],
  signal: AbortSignal,
): Promise<NonNullable<InitDocument["hook"]>> {
  const { source: path, isPerWorktree, isShared } = hookPlace(repository, top);
  const script = hookScript(target);
  const isNew = !isShared && !fs.lstatSync(path, { throwIfNoEntry: false });
  // A file that will be committed must not have this clone's name for the remote.
  if (isNew) writeScript(path, isPerWorktree ? INCLUDING_HOOK : script, "wx");
  if (readText(path) !== script) {
    writeScript(join(repository.commonDir, INCLUDED_FILE), includedScript(target), "w");
  }
  const gap = await examineHook(repository, top, target, signal);
  if (gap) {
    warnings.push(`Direct pushes are not stopped yet, because ${gap.problem}. ${gap.remedy}`);
  }
  return { path, action: isNew ? "created" : gap ? "skipped" : "kept", protects: gap === null };
}

function writeScript(path: string, script: string, flag: string): void {
  writingTo(path, () => {
    fs.mkdirSync(dirname(path), { recursive: true });
    fs.writeFileSync(path, script, { flag, mode: 0o755 });
  });
}
