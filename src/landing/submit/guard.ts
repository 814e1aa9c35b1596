/** The guard that keeps secrets out of the origin. All unlanded commits are pushed with a ticket, so all are examined. */
import { AgentqError } from "../../errors.ts";
import type { Repository } from "../../git/repository/repository.ts";
import { shellWord } from "../../platform/process/shell-word.ts";
import type { SubmitRequest } from "../outbox/request.ts";
import { describeFinding, documentOfFinding, findSecrets } from "../secrets/findings.ts";
import { secretVariables } from "../secrets/variables.ts";
import { type Destination, examineUnlanded } from "./unlanded-secrets.ts";

export interface GuardOptions {
  /** The command to repeat with `--accept`. */
  readonly command: "submit" | "try";
  /** Spells out `agentq WORDS` for this queue. */
  readonly commandFor: (words: string) => string;
  readonly onWarning: (text: string) => void;
}

const MAX_LISTED = 10;
/** How many findings the error's document lists. */
const MAX_REPORTED = 1000;

/** Refuses the request or warns about it, as `secrets.guard` says. @throws `secret-found` */
export async function guard(
  clone: Repository,
  request: SubmitRequest,
  destination: Destination,
  { command, commandFor, onWarning }: GuardOptions,
): Promise<void> {
  const { candidate, accepts = [], pr } = request;
  const examined = await examineUnlanded(clone, candidate, destination);
  refuseSecretTerms(request, examined.settings.variables);
  const findings = examined.findings.filter(({ id }) => !accepts.includes(id));
  if (findings.length === 0) return;
  const listed = findings.slice(0, MAX_LISTED);
  const lines = listed.map(describeFinding);
  if (findings.length > MAX_LISTED) lines.push(`and ${findings.length - MAX_LISTED} more`);
  if (examined.settings.guard === "warn") {
    onWarning(
      `submitting these commits publishes ${lines.join("; ")}. Rotate any real credential. ` +
        'To refuse such commits, set "secrets": {"guard": "refuse"} in agentq.json.',
    );
    return;
  }
  const revision = clone.head().oid === candidate ? null : candidate.slice(0, 12);
  const scrub = commandFor(words("scrub", revision, ...acceptFlags(accepts)));
  const allow = commandFor(words(
    command,
    ...requestFlags(request, revision),
    ...acceptFlags([...accepts, ...listed.map(({ id }) => id)]),
  ));
  const remedy = pr === undefined
    ? `To take this out of your unlanded commits and keep your files, run: ${scrub}`
    : `Remove it from the commits of pull request ${pr}, and rotate any real credential.`;
  throw new AgentqError(
    "secret-found",
    ["nothing was pushed, because the commits would publish:", ...lines].join("\n  "),
    {
      hint: `${remedy}\nOnly if everyone who can read the origin may see it, run: ${allow}`,
      details: {
        findings: findings.slice(0, MAX_REPORTED).map(documentOfFinding),
        ...(pr === undefined && { command: scrub }),
        allowCommand: allow,
      },
    },
  );
}

type Word = string | false | null | undefined;

const words = (...all: Word[]): string => all.filter(Boolean).join(" ");

export const acceptFlags = (ids: readonly string[]): string[] =>
  [...new Set(ids)].map((id) => `--accept ${shellWord(id)}`);

export function requestFlags(request: SubmitRequest, revision: string | null): Word[] {
  const { pr, verifyCmd, title } = request;
  return [
    pr === undefined ? revision && `--candidate ${revision}` : `--pr ${pr}`,
    verifyCmd && `--verify-cmd ${shellWord(verifyCmd)}`,
    title && `--title=${shellWord(title)}`,
    request.urgent && "--urgent",
    request.allowProtected && "--allow-protected",
    request.restore && "--restore",
    request.createBranch && "--create-branch",
    ...(request.includes ?? []).map((oid) => `--include ${oid.slice(0, 12)}`),
    ...request.drops.map((path) => `--drop=${shellWord(path)}`),
  ];
}

/** The command and the title are published in the ticket. No setting allows a secret there. @throws `secret-found` */
function refuseSecretTerms({ verifyCmd, title }: SubmitRequest, listed: readonly string[]): void {
  for (const [flag, text] of [["--verify-cmd", verifyCmd], ["--title", title]] as const) {
    if (!text) continue;
    const variables = secretVariables(process.env, listed);
    const [match] = findSecrets(text, variables);
    if (match === undefined) continue;
    throw new AgentqError(
      "secret-found",
      `nothing was pushed, because ${flag} contains ${match.kind}, which the ticket would publish`,
      {
        hint: flag === "--title"
          ? "Submit again with another title."
          : quotingHint(variables.get(match.value) ?? "TOKEN"),
      },
    );
  }
}

function quotingHint(name: string): string {
  const variable = name === "AGENTQ_TOKEN" ? "TOKEN" : name;
  return "Name the variable inside single quotes, so that the machine that runs the check supplies the value: " +
    `--verify-cmd 'COMMAND "$${variable}"'` +
    (variable === name ? "" : ". Checks do not inherit AGENTQ_TOKEN, so use another variable.");
}
