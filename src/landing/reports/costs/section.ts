/** The summary with which the report opens. Each finding is one sentence, which unfolds to its details and advice. */
import { type Markup, markup } from "../html.ts";
import type { StatsDocument } from "../schemas.ts";
import { summarize } from "./summary.ts";

/** The shares take their colours from the timeline. */
const CLASSES = {
  check: "landed",
  attempts: "search",
  waiting: "waiting",
  publishing: "running",
  unknown: "idle",
} as const;

export function summarySection(stats: StatsDocument): Markup | null {
  const { headlines: [first, ...others], shares, findings } = summarize(stats);
  if (first === undefined && findings.length === 0) return null;
  const bar = shares.map(({ name, percent, label }) =>
    markup`<i class="${CLASSES[name]}" style="width:${percent}%" title="${percent}% ${label}"></i>`
  );
  const legend = shares.map(({ name, percent, label }) =>
    markup`<span><i class="${CLASSES[name]}"></i>${percent}% ${label}</span> `
  );
  const lines = findings.map(({ fact, notes }) =>
    notes.length === 0
      ? markup`<p class="finding">${fact}</p>`
      : markup`<details><summary>${fact}</summary>${
        notes.map((note) => markup`<p class="finding dim">${note}</p>`)
      }</details>`
  );
  return markup`<section id="summary">${
    first !== undefined && markup`<p><b>${first}</b> ${others.join(" ")}</p>`
  }
${shares.length > 0 && markup`<div class="shares">${bar}</div><p class="legend">${legend}</p>`}
${lines}</section>`;
}
