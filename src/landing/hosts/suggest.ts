/** Derives settings for `agentq.json` from the branch's rules on its host. */
import { spell } from "../../advice/spell.ts";
import { isAgentqError } from "../../errors.ts";
import type { Origin } from "../../git/types.ts";
import { type Caller, findHost } from "./connect.ts";
import { type HostKind, takesOnlyApproved } from "./host.ts";

const TIMEOUT_MS = 15_000;

export interface HostedSettings {
  /** The checks that the host requires now. Null if direct pushes are known to work, or there is no host. */
  readonly check: { readonly host: HostKind; readonly checks: string[] } | null;
  /** The branch whose rules were read. */
  readonly branch?: string;
  readonly method?: "squash";
  /** This account can land only approved pull requests. */
  readonly needsApproval?: boolean;
  /** The rules could not be read, so `check` stands for whatever they require. */
  readonly isUnread?: boolean;
  readonly warnings: string[];
}

/** A remote that is missing or not on a known host gives no settings and no warning. */
export async function hostedSettings(
  caller: Caller & { readonly branch: string | null; origin(): Promise<Origin> },
): Promise<HostedSettings> {
  const client = await findHost(caller, "detect").catch((error) => {
    if (caller.signal.aborted || !isAgentqError(error)) throw error;
    return null;
  });
  if (client === null) return { check: null, warnings: [] };
  const signal = AbortSignal.any([caller.signal, AbortSignal.timeout(TIMEOUT_MS)]);
  try {
    const { head, refs } = await (await caller.origin()).refs(["refs/heads/"], signal);
    const branch = caller.branch ?? head?.replace(/^refs\/heads\//, "") ?? "main";
    if (!refs.has(`refs/heads/${branch}`)) return { check: null, warnings: [] };
    const host = client(branch);
    const rules = await host.rules(signal);
    const method = rules.linearHistory ? "squash" : undefined;
    if (rules.canPush && rules.checks.length === 0) {
      return { check: null, branch, method, warnings: [] };
    }
    const warnings = rules.canPush ? [] : [
      ...rules.obstacles.map((text) => `Nothing can land on ${branch} while ${text}.`),
      ...rules.warnings,
      ...rules.needsApproval
        ? [
          `${branch} requires approvals. Open pull requests and run ${
            spell("submit", { pr: "NUMBER" })
          }.`,
        ]
        : [],
    ];
    const check = { host: host.kind, checks: [...rules.checks] };
    return { check, branch, method, needsApproval: takesOnlyApproved(rules), warnings };
  } catch (error) {
    if (caller.signal.aborted || !signal.aborted && !isAgentqError(error)) throw error;
    const why = isAgentqError(error)
      ? `${error.message} ${error.hint}`
      : "The host did not answer.";
    // Pull requests work whether or not the branch is protected.
    const check = { host: client(caller.branch ?? "main").kind, checks: [] };
    const warning =
      `The branch's rules could not be read, so it may not take direct pushes. ${why}\n` +
      `With ${
        JSON.stringify(check)
      } in "verify", changes land through pull requests, which needs the API. ` +
      "Leave that entry out only if you know that direct pushes work.";
    return { check, isUnread: true, warnings: [warning] };
  }
}
