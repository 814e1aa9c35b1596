/** Reads the commands in agentq's output, as an agent that does what it is told. */
import assert from "node:assert/strict";

/** Advice for somebody who wants something other than to land the work. */
const ALTERNATIVES = [
  /To abandon .*/g,
  /To give .*/g,
  /Only if (?:the user|those changes|task \d+ is the fix) .*/g,
  /Only if task \d+, which has landed under the same title, .*/g,
  /Only if the branches will never be merged again, .*/g,
  /To go back without .*/g,
  /otherwise restore the branch .*/g,
  /For the whole output, .*/g,
  /(?<=^landing on \w+ is paused.*)To continue, .*/gm,
  /Revert those tickets first, or/g,
];

/** The words of a command end where the sentence goes on. */
const COMMAND =
  /\b(?:agentq (?:sync|commit|submit|wait|revert|resume|cancel|flush|reopen|abandon|start)|git (?:revert|cherry-pick))(?: (?:--branch \w+|--?[a-z-]+|[0-9a-f]{7,40}|[td]?\d+)\b)*|\bsubmit again\b|\bundo the change by hand and submit that\b/g;

export const AGAIN = "submit again";
export const BY_HAND = "undo the change by hand and submit that";

/** The steps that `text` asks for, in order. */
export function hintsIn(text: string): string[] {
  const advice = ALTERNATIVES.reduce((rest, pattern) => rest.replace(pattern, ""), text);
  return advice.match(COMMAND) ?? [];
}

/** The words of the command that follows `phrase`, if `text` has that. */
export function commandAfter(phrase: string, text: string): string[] | undefined {
  const at = text.indexOf(phrase);
  return at < 0 ? undefined : text.slice(at).match(COMMAND)[0].split(" ");
}

/** The command that accepts the gate's findings, if `text` has any. The agent has changed the paths in `own` on purpose. */
export function answerToGate(text: string, own: readonly string[]): string[] | undefined {
  const accept = commandAfter("If this is intended", text) ??
    commandAfter("Only if your task is to land it again", text);
  const paths = [...text.matchAll(/^ +(src\/\w+)$/gm)].map(([, path]) => path);
  const isIntended = paths.every((path) => own.includes(path));
  assert.ok(!accept || isIntended, "The gate blames the agent for a change that it did not make.");
  return accept;
}

/** The steps of the two answers, if `text` asks whether some work should land. */
export function answersIn(text: string): { setAside: string[]; include: string[] } | null {
  const setAside = /agentq sync --set-aside [0-9a-f]{12}[^.\n]*/.exec(text);
  const include = /agentq submit[^.\n]* --(?:restore|include)\b.*/.exec(
    text.replace(setAside?.[0], ""),
  );
  if (!setAside || !include && !/without that work/.test(text)) return null;
  return { setAside: hintsIn(setAside[0]), include: hintsIn(include?.[0] ?? "") };
}
