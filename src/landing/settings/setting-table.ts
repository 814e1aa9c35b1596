/** What agentq must know of each setting besides its schema. The type checker demands a row for each. */
import type * as z from "zod/mini";
import type { BranchConfig } from "./branch-config.ts";
import type { branchConfigSchema, localCheckSchema } from "./config-schema.ts";

interface Declaration {
  /** A likely misspelling of the key would let work land unchecked, so it is an error once such landers are stopped. */
  readonly protects?: "always" | "0.3" | "0.6";
  /** Older landers would disagree about a file that has it, so it is an error below `"requires": "0.13"`. */
  readonly needsPlainSettings?: true;
}

interface ListDeclaration extends Declaration {
  /** Its path patterns that should match a tracked file. Null if it has none. */
  readonly patternsIn: ((config: BranchConfig) => readonly string[] | undefined) | null;
}

/** A setting that is more than one value must say whether it holds patterns. */
type Declarations<Shape extends Record<string, z.ZodMiniType>> = {
  readonly [Key in keyof Shape]: NonNullable<z.output<Shape[Key]>> extends string | number | boolean
    ? Declaration
    : ListDeclaration;
};

const SETTINGS: Declarations<typeof branchConfigSchema.shape> = {
  $schema: {},
  branch: {},
  verify: { protects: "always", patternsIn: null },
  verifyTimeout: { protects: "always" },
  ticketCommands: { protects: "always" },
  sandbox: { protects: "always", patternsIn: null },
  parallel: {},
  batch: {},
  retries: {},
  gate: {},
  method: {},
  committer: { patternsIn: null },
  sign: {},
  // `setup.inputs`, `cache` and `secrets.allow` name files that a project may not have.
  setup: { patternsIn: null },
  cache: { patternsIn: null },
  secrets: { patternsIn: null },
  regenerate: { patternsIn: ({ regenerate }) => regenerate.flatMap(({ paths }) => paths) },
  protect: { protects: "0.3", patternsIn: ({ protect }) => protect },
  requires: { protects: "0.3" },
  mergeByName: {},
  updateClone: {},
  stopTimeout: {},
  fullHistory: {},
  jobs: {},
  review: { protects: "0.6", patternsIn: ({ review }) => review },
  keepBoth: { patternsIn: ({ keepBoth }) => keepBoth },
  unchecked: { needsPlainSettings: true, patternsIn: ({ unchecked }) => unchecked },
  localFiles: { patternsIn: null },
};

/** The fields of a check in `verify`. */
const CHECK_FIELDS: Declarations<typeof localCheckSchema.shape> = {
  run: {},
  rerun: { needsPlainSettings: true },
  name: {},
  paths: { patternsIn: ({ checks }) => checks.flatMap(({ paths }) => paths ?? []) },
  timeout: {},
};

type Table = Readonly<Record<string, Declaration & Partial<ListDeclaration>>>;

const keysWhere = (table: Table, test: (row: Table[string]) => boolean): string[] =>
  Object.keys(table).filter((key) => test(table[key]!));

export const protectiveKeys = (since: NonNullable<Declaration["protects"]>): string[] =>
  keysWhere(SETTINGS, ({ protects }) => protects === since);

const needsPlainSettings = (row: Declaration): boolean => row.needsPlainSettings === true;

export const LATE_SETTINGS: readonly string[] = keysWhere(SETTINGS, needsPlainSettings);
export const LATE_CHECK_FIELDS: readonly string[] = keysWhere(CHECK_FIELDS, needsPlainSettings);

/** The patterns of all settings that should match a tracked file. */
export function patternsOf(config: BranchConfig): string[] {
  const rows = [CHECK_FIELDS, SETTINGS].flatMap((table: Table) => Object.values(table));
  return [...new Set(rows.flatMap(({ patternsIn }) => patternsIn?.(config) ?? []))];
}
