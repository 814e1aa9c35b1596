/**
 * The structure of a file, as far as merging by name needs it. Texts are byte strings.
 *
 * ```text
 *   import {  grams  ,  litres   } from "./units.js";
 *   ───┬────┬───┬──  ┬ ┬──┬───  ──────────┬──────────
 *    head  gap text  │ gap text          tail
 *                separator
 * ```
 *
 * A file, a class, a JSON object and a list of imported names are all blocks of entries.
 */

export interface Block {
  readonly head: string;
  readonly entries: readonly Entry[];
  /** What stands between two entries. It is empty if the entries are whole lines. */
  readonly separator: "" | ",";
  readonly tail: string;
  /** The entries start at the top of the file, where a line such as `#!/bin/sh` has a special meaning. */
  readonly isAtTop?: boolean;
  /** A definition that only one side has edited separates the changes above it from those below. */
  readonly splitsAtEdits?: boolean;
  /** Entries that share a key are told apart by their text, and what both sides add must stand in one place. */
  readonly isStrict?: boolean | undefined;
}

/**
 * - `member`: an import or a key. New members are put in alphabetical order.
 * - `definition`: a function, type, test or table. The new definitions of one side stay together.
 * - `comment`: a comment that belongs to no entry.
 * - `statement`: anything else. Its position or value may matter, so only the entries inside it are merged by name.
 */
export type EntryKind = "member" | "definition" | "comment" | "statement";

/** What an entry is. */
export interface Identity {
  readonly kind: EntryKind;
  /** Finds the entry in another version of the file. An entry without a name has its text here. */
  readonly key: string;
  /** The names and values that the entry takes. The two sides must not both add one of them. */
  readonly claims: readonly string[];
  /** Its position matters, but it runs nothing and holds no value. */
  readonly isInert?: boolean | undefined;
  /** It assigns a function to each `target`: the property `name` of `owner`, or of its prototype. */
  readonly assigns?: readonly Readonly<Record<"target" | "owner" | "name", string>>[] | undefined;
}

export interface Entry extends Identity {
  /** The white space before the entry. */
  readonly gap: string;
  readonly text: string;
  /** The entries inside this one, if they can be merged by name too. */
  readonly open?: (() => Block | null) | undefined;
  /** If both sides add this entry, it may have the contents of both. That holds for imports. */
  readonly isJoinable?: boolean | undefined;
}

/** Returns null if the text is not valid, or if its structure is in doubt. */
export type Outliner = (text: string) => Block | null;

export const renderEntries = (entries: readonly Entry[], separator: string): string =>
  entries.map(({ gap, text }) => gap + text).join(separator);

export const unnamed = (kind: "comment" | "statement", text: string): Identity => ({
  kind,
  key: text,
  claims: [],
});

/** Every new statement claims this, so that only one side may add any. */
export const STATEMENT_CLAIM = "statement";

/** The claims of a name. A number in it is often an id, such as the number of a migration. */
export function claimsOf(name: string): string[] {
  const numbers: string[] = name.match(/\d+/g) ?? [];
  return [`name ${name}`, ...numbers.map((number) => `number ${Number(number)}`)];
}
