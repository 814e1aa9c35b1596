/** Replaces the instructions that a recent release wrote. Any others stay, and a note has the new text. */
import { type HostKind, HOSTS } from "../../../../git/hosts.ts";
import { isReleased, wordsOf } from "../../../../migrations/instructions.ts";
import { WORKFLOW_LABEL } from "../../../queue/chain/pull-request-route.ts";
import {
  AGENTS_SECTION,
  approvalInstructions,
  type Instructions,
  SECTION_MARKER,
  SKILL,
} from "../instructions.ts";
import { LABEL_INSTRUCTIONS } from "../workflow.ts";
import type { Upgraded } from "./settings.ts";

/** From the marker to the next heading after the section's own. */
const SECTION = new RegExp(String.raw`${SECTION_MARKER}\s*[^]*?(?=\n#+ |$)`);

/** What `init` writes today for a project that has the `old` text. */
function currentText(old: string, kind: keyof Instructions): string {
  const has = (text: string): boolean => wordsOf(old).includes(wordsOf(text));
  const host = (Object.keys(HOSTS) as HostKind[]).find((one) => has(HOSTS[one].commands.openPull));
  const texts = host ? approvalInstructions(host) : { section: AGENTS_SECTION, skill: SKILL };
  const hasLabel = kind === "section" && has(`the label \`${WORKFLOW_LABEL}\``);
  return (texts[kind] + (hasLabel ? LABEL_INSTRUCTIONS : "")).trimEnd();
}

export function upgradeInstructions(text: string, kind: keyof Instructions): Upgraded {
  const old = (kind === "skill" ? text : SECTION.exec(text)?.[0])?.trimEnd();
  if (old === undefined) return { text, notes: [] };
  const current = currentText(old, kind);
  if (wordsOf(old).includes(wordsOf(current))) return { text, notes: [] };
  if (!isReleased(old)) {
    const note =
      `Your ${kind} stays, because it is edited or old. This version writes:\n${current}`;
    return { text, notes: [note] };
  }
  const newline = text.includes("\r\n") ? "\r\n" : "\n";
  return { text: text.replace(old, () => current.replaceAll("\n", newline)), notes: [] };
}
