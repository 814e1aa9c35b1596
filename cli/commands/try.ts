/** `agentq try` */
import type { Client } from "../../src/landing/client/commands/mod.ts";
import type { CommandModule } from "../args/spec.ts";
import { command } from "../client-command.ts";
import { escapeLine } from "../output/escape.ts";
import { refusalDetails } from "../output/landing.ts";
import { fold } from "../output/short.ts";
import { warningLine } from "../output/states.ts";
import { shortOid } from "../../src/git/objects/oid.ts";

const EXIT = { passed: 0, refused: 1, unchecked: 3 } as const;

export const tryCandidate: CommandModule = command(async ({ client, options, print }) => {
  const document = await client.try(options);
  print(document, (room) => describe(document, room));
  return EXIT[document.outcome];
}, "short");

function describe(document: Awaited<ReturnType<Client["try"]>>, room: number): string {
  const { outcome, candidate, branch, tip, reason, checks, files, report, warnings } = document;
  const verdict = {
    passed: checks.length === 0
      ? `merges cleanly; ${document.notRun ? "no check was run" : "there are no checks to run"}`
      : `merges cleanly and passes ${checks.length === 1 ? "1 check" : `${checks.length} checks`}`,
    refused: `would be refused: ${reason}`,
    unchecked: "cannot be checked on this machine",
  }[outcome];
  const notes = warnings.map((text) => escapeLine(warningLine(text)));
  const refusal = { reason, files, regions: [], report: report.trimEnd() };
  const details = outcome === "passed"
    ? fold(notes, room - 1)
    : refusalDetails(refusal, notes, room - 2, "--progress prints more");
  return [
    `${shortOid(candidate)} on ${escapeLine(branch)}${tip ? ` (${shortOid(tip)})` : ""} ${verdict}`,
    ...details.map((line) => `  ${line}`),
    "Nothing was queued or pushed.",
  ].slice(0, room).join("\n");
}
