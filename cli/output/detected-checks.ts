/** What `init` says about tests, lint, types and build: required, left out and why, or not found. */
import { spell } from "../../src/advice/spell.ts";
import type { InitDocument } from "../../src/landing/client/schemas.ts";
import { KINDS } from "../../src/landing/client/presentation.ts";
import { escapeLine } from "./escape.ts";

/** How many left-out steps of one kind are named. */
const MAX_STEPS = 5;
const MAX_STEP_LENGTH = 100;

const row = (label: string, text: string): string => `  ${label.padEnd(6)}  ${escapeLine(text)}`;

const shortened = (step: string): string =>
  step.length > MAX_STEP_LENGTH ? `${step.slice(0, MAX_STEP_LENGTH)}…` : step;

export function requiredLines({ checks, commands, leftOut = [] }: InitDocument): string[] {
  if (commands === undefined) return checks.map((check) => `Required check: ${escapeLine(check)}`);
  return [
    "Checks that every change must pass:",
    ...KINDS.flatMap((kind) => {
      const required = commands.filter(({ kinds }) => kinds.includes(kind));
      if (required.length > 0) return required.map(({ command }) => row(kind, command));
      return row(
        kind,
        leftOut.some(({ kinds }) => kinds?.includes(kind)) ? "left out" : "none found",
      );
    }),
  ];
}

/** Names the steps that check something, and counts the others. */
export function leftOutLines({ commands = [], leftOut = [] }: InitDocument): string[] {
  const hasBuild = commands.some(({ kinds }) => kinds.includes("build"));
  const lines = new Set<string>();
  const named = new Set<object>();
  for (const kind of [...KINDS, "other"] as const) {
    if (kind === "build" && hasBuild) continue;
    const steps = leftOut.filter((one) => one.kinds?.includes(kind));
    for (const one of steps.slice(0, MAX_STEPS)) {
      named.add(one);
      // The name of a package's tests, or "all steps", says little without its folder or file.
      const needsSource = kind === "other" || one.source.endsWith("/") && one.source !== "./";
      const place = needsSource ? ` in ${one.source}` : "";
      lines.add('Left out (add to "verify" what every lander can run):');
      lines.add(row(kind, `${shortened(one.command ?? one.step)}${place} (${one.reason})`));
    }
  }
  const others = leftOut.length - named.size;
  if (others === 0) return [...lines];
  const steps = others === 1 ? "1 other step that was" : `${others} other steps that were`;
  return [...lines, `For ${steps} left out, run ${spell("init", { json: true })}`];
}
