/** The pre-push hook of `init --hook`. agentq's own pushes do not run hooks. */
import fs from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import type { Repository } from "../../git/repository/repository.ts";
import { writingTo } from "../../platform/fs/durable.ts";
import { shellWord } from "../../platform/process/shell-word.ts";
import { realPath } from "../checks/checkouts.ts";
import type { InitDocument } from "./schemas.ts";
import { readText } from "./work-tree-project.ts";

export interface HookTarget {
  readonly remote: string;
  readonly branch: string;
  /** The command that lands work on the branch. */
  readonly submit: string;
}

const HEAD =
  "#!/bin/sh\n# Written by agentq init --hook. It stops direct pushes to a branch that has a queue.\n";
const BODY = `
[ "$1" = "$remote" ] || [ "$2" = "$(git remote get-url --push "$remote" 2>/dev/null)" ] || exit 0
while read -r _ _ ref _; do
  if [ "$ref" = "refs/heads/$branch" ]; then
    printf 'Do not push to %s. Land your commits through its queue: %s\\n' "$branch" "$submit" >&2
    exit 1
  fi
done
`;

/** Whether a hook is this one, with nothing added. */
export const isPushHook = (text: string): boolean =>
  text.replace(/^(remote|branch|submit)=.*\n/gm, "") === HEAD + BODY;

/** If the hook's place is taken or shared, the script goes into the git directory instead. @throws `io-error` */
export function installPushHook(
  { commonDir, config }: Repository,
  top: string,
  target: HookTarget,
  warnings: string[],
): NonNullable<InitDocument["hook"]> {
  const variables = Object.entries(target).map(([name, value]) => `${name}=${shellWord(value)}\n`);
  const script = HEAD + variables.join("") + BODY;
  const folder = resolve(top, config.getPath("core.hooksPath") ?? join(commonDir, "hooks"));
  const path = join(folder, "pre-push");
  if (readText(path) === script) return { path, action: "kept" };
  const isShared = [top, commonDir].every((own) =>
    relative(realPath(own), realPath(folder)).startsWith("..")
  );
  if (!isShared && !fs.lstatSync(path, { throwIfNoEntry: false })) {
    writeScript(path, script, "wx");
    return { path, action: "created" };
  }
  const aside = join(commonDir, "agentq-pre-push");
  writeScript(aside, script, "w");
  warnings.push(
    `The hook was not installed, because ${
      isShared ? `${folder} is outside this clone` : `${path} exists`
    }. ` +
      `Have your pre-push hook pass its input to: ${shellWord(aside)} "$@" || exit 1`,
  );
  return { path, action: "skipped" };
}

function writeScript(path: string, script: string, flag: string): void {
  writingTo(path, () => {
    fs.mkdirSync(dirname(path), { recursive: true });
    fs.writeFileSync(path, script, { flag, mode: 0o755 });
  });
}
