/** Notices a `--verify-cmd` that seems to be written for the caller's own directory. */
import { shellWord } from "../../../../advice/shell-word.ts";
import { currentDirectoryOrNull } from "../../../../platform/fs/directory.ts";
import { WHERE_CHECKS_RUN } from "../../../settings/rules-advice.ts";

export function checkPlaceWarning(top: string | null, verifyCmd: string): string | null {
  if (top === null) return null;
  if (namesPath(verifyCmd, top)) {
    return "--verify-cmd names the path of this clone, whose files are not the merged ones. " +
      `${WHERE_CHECKS_RUN} Use relative paths.`;
  }
  const folder = unnamedSubfolder(top, verifyCmd);
  if (folder === null) return null;
  return `--verify-cmd does not run in the current folder. ${WHERE_CHECKS_RUN} ` +
    `If it should, begin it with: cd ${shellWord(`./${folder}`)} &&`;
}

/** The current directory as seen from `top`. Null if it is no subfolder, or the command names it. */
export function unnamedSubfolder(top: string, verifyCmd: string): string | null {
  const current = currentDirectoryOrNull();
  if (!current?.startsWith(`${top}/`)) return null;
  const folder = current.slice(top.length + 1);
  const isNamed = namesPath(verifyCmd, `cd ${folder}`) || namesPath(verifyCmd, `./${folder}`);
  return isNamed ? null : folder;
}

/** A longer name that only begins or ends like the path does not count. */
export function namesPath(command: string, path: string): boolean {
  const pieces = command.split(path);
  return pieces.slice(1).some((after, index) =>
    !/[\w./-]$/.test(pieces[index]!) && !/^[\w.-]/.test(after)
  );
}
