/** In the caller's active Python environment, an agent would test the caller's sources and install over its packages. */
import { attempt } from "../../errors.ts";
import { activeVariables } from "../../landing/checks/installs/python-activation.ts";
import { branchConfigAt } from "../../landing/settings/branch-config.ts";
import { inClone } from "../clone/clones.ts";

/** The changes that activate the environment which a check at the top of the clone gets. None if it does not exist. */
export function activationIn(clone: string): Record<string, string | undefined> {
  const installs = attempt(() =>
    inClone(clone, (opened) => branchConfigAt(opened.objects, opened.head().oid).setup?.installs)
  );
  return activeVariables(clone, installs);
}
