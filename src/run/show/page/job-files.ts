/** The files that a job has changed, and their diffs, on the report's page. */
import { Buffer } from "node:buffer";
import { spell } from "../../../advice/spell.ts";
import { counted } from "../../../platform/format.ts";
import { partsOf } from "../../../landing/clone/working-copy/patch-parts.ts";
import { clip, fitting, sizeOf } from "../../../landing/reports/fit.ts";
import { type Markup, markup } from "../../../landing/reports/html.ts";
import type { ShownJob } from "../shown-job.ts";

const MAX_PATH_BYTES = 400;
const MAX_LINE_BYTES = 1000;
const MAX_DIFF_BYTES = 100_000;
/** A smaller piece of a diff is of no use. */
const MIN_DIFF_BYTES = 2000;

export type File = NonNullable<ShownJob["changes"]>["files"][number] & {
  readonly isMarked: boolean;
};

export interface Diff {
  readonly lines: Markup | null;
  /** Says why it is not whole. */
  readonly gap: string | null;
}

/** No other gap has longer words, so a list without diffs shows how much room is left for them. */
const NO_ROOM: Diff = { lines: null, gap: "no room for its diff on this page" };

export const lineCounts = ({ added, removed }: { added: number; removed: number }): Markup =>
  markup`<span class="counts"><ins>+${added}</ins> <del>−${removed}</del></span>`;

function fileRow(file: File, { lines, gap }: Diff = NO_ROOM): Markup {
  const { path, status, binary, isMarked } = file;
  const row = markup`<code>${clip(path, MAX_PATH_BYTES)}</code> ${
    binary ? "binary" : lineCounts(file)
  }${status !== "modified" && markup` <span class="${status}">${status}</span>`}${
    isMarked && markup` <b class="flag">marked</b>`
  }${gap && markup` <i class="dim">${gap}</i>`}`;
  return lines === null
    ? markup`<p class="file">${row}</p>`
    : markup`<details class="file"><summary>${row}</summary><pre>${lines}</pre></details>`;
}

/** The files whose names fit. Marked ones come first. */
export function listedFiles({ changes, marks }: ShownJob, bytes: number): File[] {
  const marked = new Set(marks.flatMap(({ items }) => items));
  const files = (changes?.files ?? []).map((file) => ({ ...file, isMarked: marked.has(file.path) }))
    .sort((a, b) => Number(b.isMarked) - Number(a.isMarked));
  return fitting(files, bytes, fileRow);
}

export function fileList(job: ShownJob, files: readonly File[], diffs: Map<File, Diff>): Markup {
  const unlisted = (job.changes?.fileCount ?? 0) - files.length;
  const isWhole = unlisted === 0 && files.every((file) => diffs.get(file)?.gap === null);
  const next = job.task === null
    ? markup`To find the job's edits, run <code class="command">${job.statusCommand}</code>`
    : markup`For the whole diff, run <code class="command">${
      spell("show", { key: job.id, patch: true })
    }</code>`;
  const more = unlisted > 0 && `The list lacks ${counted(unlisted, "file")}. `;
  return markup`${files.map((file) => fileRow(file, diffs.get(file)))}${
    !isWhole && markup`<p class="dim">${more}${next}</p>`
  }`;
}

function lineOf(line: string): Markup {
  const text = clip(line.replace(/\r$/, "␍"), MAX_LINE_BYTES);
  if (line.startsWith("+")) return markup`<ins>${text}\n</ins>`;
  if (line.startsWith("-")) return markup`<del>${text}\n</del>`;
  return line.startsWith(" ") ? markup`<span>${text}\n</span>` : markup`<i>${text}\n</i>`;
}

function diffOf(part: string, bytes: number): Diff {
  const all = part.slice(0, bytes).replace(/\n$/, "").split("\n").slice(1);
  const firstHunk = all.findIndex((line) => line.startsWith("@@"));
  // The file's row says all that the header does, except for a change of mode.
  const lines = all.filter((line, i) => i >= firstHunk || /^(old|new) mode /.test(line));
  const kept = fitting(lines, bytes, lineOf);
  if (kept.length === 0) return NO_ROOM;
  const isCut = part.length > bytes || kept.length < lines.length ||
    kept.some((line) => clip(line, MAX_LINE_BYTES) !== line);
  return { lines: markup`${kept.map(lineOf)}`, gap: isCut ? "its diff is cut" : null };
}

/** Shares the bytes among the diffs: marked files first, then the latest night's, and small before large. */
export function diffsOf(listed: Map<ShownJob, readonly File[]>, bytes: number): Map<File, Diff> {
  const diffs = new Map<File, Diff>();
  const count = [...listed.values()].flat().length;
  const most = Math.min(MAX_DIFF_BYTES, Math.max(MIN_DIFF_BYTES, 20 * bytes / count));
  const wanted: { file: File; part: string; isRecent: boolean }[] = [];
  for (const [job, files] of listed) {
    const diff = files.length > 0 ? job.readDiff() : null;
    const partOf = partsOf(diff ?? "");
    const gap = diff === null ? "its diff is no longer kept" : "its diff was too large to keep";
    for (const file of files) {
      // The copy lets the job's whole diff be freed.
      const part = Buffer.from(partOf(file.path).slice(0, most + 1)).toString();
      if (part === "") diffs.set(file, { lines: null, gap });
      else wanted.push({ file, part, isRecent: job.isRecent });
    }
  }
  wanted.sort((a, b) =>
    Number(b.file.isMarked) - Number(a.file.isMarked) || Number(b.isRecent) - Number(a.isRecent) ||
    a.part.length - b.part.length
  );
  let left = bytes;
  for (const [i, { file, part }] of wanted.entries()) {
    const share = Math.max(MIN_DIFF_BYTES, left / (wanted.length - i)) * (file.isMarked ? 3 : 1);
    const diff = diffOf(part, Math.min(most, share));
    const size = sizeOf(fileRow(file, diff)) - sizeOf(fileRow(file));
    if (size > left) continue;
    diffs.set(file, diff);
    left -= Math.max(0, size);
  }
  return diffs;
}
