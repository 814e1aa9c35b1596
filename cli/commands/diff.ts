/** `agentq diff [--stat] [--outgoing]` */
import type { DiffDocument } from "../../src/landing/client/commands/schemas.ts";
import { counted } from "../../src/platform/format.ts";
import type { CommandModule } from "../args/spec.ts";
import { command } from "../client-command.ts";
import { escapeLine, escapeTerminal } from "../output/escape.ts";
import { writeOut } from "../output/write.ts";
import { shortOid } from "../../src/git/objects/oid.ts";

export const { run }: CommandModule = command(async ({ client, context, flags, print }) => {
  const showsPatch = !context.json && flags.stat !== true;
  const document = await client.diff({
    outgoing: flags.outgoing === true,
    ...(showsPatch && { onPatch: printPatch }),
    ...(!context.json && { onCommits: printCommits }),
  });
  print(document, () => showsPatch ? "" : statOf(document));
  return 0;
});

function printCommits(commits: NonNullable<DiffDocument["commits"]>): void {
  const lines = commits.map(({ commit, subject }) =>
    `${shortOid(commit)} ${escapeLine(subject)}\n`
  );
  if (lines.length > 0) writeOut(`${lines.join("")}\n`);
}

/** A pipe or a file gets the exact bytes, so that the patch can be applied. */
export function printPatch(patch: Uint8Array): void {
  writeOut(process.stdout.isTTY ? escapeTerminal(new TextDecoder().decode(patch)) : patch);
}

function statOf({ files }: DiffDocument): string {
  if (files.length === 0) return "";
  const width = files.reduce((most, { path }) => Math.max(most, escapeLine(path).length), 0);
  const sum = (field: "added" | "removed") => files.reduce((total, file) => total + file[field], 0);
  return [
    ...files.map(({ path, status, binary, added, removed }) =>
      `${status.padEnd(8)} ${escapeLine(path).padEnd(width)} | ${
        binary ? "binary" : `+${added} -${removed}`
      }`
    ),
    `${counted(files.length, "file")} changed, +${sum("added")} -${sum("removed")}`,
  ].join("\n");
}
