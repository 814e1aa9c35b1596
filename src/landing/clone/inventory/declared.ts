/** Reads what the user has said that HEAD is for. It needs neither the tasks nor a walk of HEAD's commits. */
import type { Repository } from "../../../git/repository/repository.ts";
import { currentLine, trackedBy } from "../working-copy/switch/lines.ts";
import type { Declared } from "./inventory.ts";

export function readDeclared(clone: Repository, remote: string): Declared {
  return {
    line: clone.workTree ? currentLine(clone, remote)?.branch ?? null : null,
    tracked: trackedBy(clone, remote, clone.head().branch),
  };
}
