/** What the rules work with, and what they report. */
import type { Attributes } from "../../git/paths/attributes.ts";
import type { Oid } from "../../git/types.ts";
import { hash } from "../../platform/hash.ts";
import type { CommitGraph } from "../graph.ts";
import type { Overlay } from "../overlay.ts";
import type { MergeOptions } from "../types.ts";
import type { GeneratorLookup } from "./exemptions.ts";
import type { Files } from "./files.ts";

export interface GateContext {
  /** Holds the objects of the merges that the gate makes. */
  readonly db: Overlay;
  readonly graph: CommitGraph;
  readonly tip: Oid;
  /** Without it, no lost lines count as moved into what the candidate adds. */
  readonly candidate?: Oid | undefined;
  readonly files: Files;
  readonly options: MergeOptions;
  /** The attributes of a path on the branch. A candidate cannot exempt its own files. */
  attributes(path: string): Attributes;
  readonly generatorOf?: GeneratorLookup | undefined;
}

/** A line that differs from what the candidate should have. */
export interface DiffLine {
  /** `-`: the line is missing. `+`: the line should not be there. */
  readonly sign: "-" | "+";
  /** A byte string. */
  readonly text: string;
}

/** Lines at one place in a file. */
export interface DiffHunk {
  readonly path: string;
  /** The place in the candidate's file, in 1-based lines. Null if the candidate lacks the file. */
  readonly region: { readonly first: number; readonly last: number } | null;
  readonly lines: readonly DiffLine[];
}

export interface Finding {
  readonly rule: 1 | 2 | 3 | 4 | 5 | 6 | 7;
  readonly id: string;
  /** Byte strings. Only rule 5 has more than one. */
  readonly paths: readonly string[];
  /** What happened. It continues with the name of `source`, if there is one. */
  readonly summary: string;
  readonly hunks: readonly DiffHunk[];
  /** Looks up the commit that brought the dropped change. This reads history, so only reports ask. */
  readonly source?: () => Oid;
  /** For a landing that is more than one first-parent step: the commit before it. */
  readonly since?: Oid;
  /** The landing that is undone is itself a revert, so repeating it would remove work. */
  readonly undoesRevert?: boolean;
  /** A shell command that restores the change. */
  readonly repair?: string;
  /** `--drop` does not cover this finding. */
  readonly needsAccept?: boolean;
  /** No mode refuses this finding. */
  readonly isWarning?: boolean;
}

/** The line without whitespace, as the rules compare it. */
export const keyOf = (line: DiffLine): string => line.text.replace(/^\xef\xbb\xbf|[ \t-\r]+/g, "");

/**
 * An id depends only on what is dropped. It has no line numbers and no commits of the candidate, so it
 * survives a rebase, another merge of the branch, and a new ticket.
 */
export function findingId(subject: readonly string[], hunks: readonly DiffHunk[]): string {
  const lines = hunks.flatMap(({ lines }) => lines.map((line) => line.sign + keyOf(line)));
  return hash("sha256", JSON.stringify([subject, lines])).slice(0, 10);
}
