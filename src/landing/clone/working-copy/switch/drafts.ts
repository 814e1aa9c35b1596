/**
 * A draft is work that was not submitted when its worktree moved on. It is a commit under `refs/agentq-drafts/`, whose
 * parent is the old HEAD, whose tree has the uncommitted changes, and whose message says where it belongs.
 */
import * as z from "zod/mini";
import { AgentqError, attempt } from "../../../../errors.ts";
import { commitMessage, readCommit } from "../../../../git/objects/commit.ts";
import { updateRef } from "../../../../git/refs/ref-update.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import { positionSchema } from "../../tasks/position.ts";
import { withLiveWorktree, withWorktreeId } from "../../tasks/worktree-id.ts";
import { BACKUP_REFS } from "../rebuild/rebuild.ts";
import { backupCommit } from "./switch.ts";

export const DRAFT_NAME = /^d[1-9]\d{0,14}$/;

const REFS = "refs/agentq-drafts/";
const SUBJECT = "Draft\n\n";

const recordSchema = z.object({
  worktree: z.nullable(z.string()),
  worktreeId: z.optional(z.string()),
  position: positionSchema,
});
type DraftRecord = z.infer<typeof recordSchema>;

export interface Draft extends DraftRecord {
  readonly name: string;
  readonly ref: string;
  readonly commit: Oid;
  readonly files: Oid;
}

/** The drafts of all worktrees. A ref that agentq did not write is passed over. */
export function listDrafts({ refs, objects, commonDir }: Repository): Draft[] {
  return refs.list(REFS).flatMap(({ name: ref, oid: commit }) => {
    const name = ref.slice(REFS.length);
    const parsed = readCommit(objects, commit);
    const record = parseRecord(commitMessage(parsed).slice(SUBJECT.length));
    return record && DRAFT_NAME.test(name)
      ? { ...withLiveWorktree(commonDir, record), name, ref, commit, files: parsed.tree }
      : [];
  });
}

const parseRecord = (text: string): DraftRecord | undefined =>
  attempt(() => recordSchema.parse(JSON.parse(text)));

function nextName({ refs }: Repository): string {
  const taken = refs.list(REFS).map(({ name }) => Number(name.slice(REFS.length + 1)) || 0);
  return `d${Math.max(0, ...taken) + 1}`;
}

/** Stores the commit and chooses a name. The switch that takes the work away creates the ref. */
export function newDraft(repository: Repository, files: Oid, record: DraftRecord): Draft {
  const name = nextName(repository);
  const message = `${SUBJECT}${JSON.stringify(withWorktreeId(repository.commonDir, record))}\n`;
  const commit = backupCommit(repository, files, [record.position.head], message);
  return { ...record, name, ref: REFS + name, commit, files };
}

/** @throws `ticket-unknown` */
export function findDraft(repository: Repository, name: string): Draft {
  const drafts = listDrafts(repository);
  const draft = drafts.find((one) => one.name === name);
  if (draft) return draft;
  const others = drafts.length === 0
    ? ""
    : ` The drafts are ${drafts.map((one) => one.name).join(", ")}.`;
  throw new AgentqError("ticket-unknown", `this clone has no draft ${name}`, {
    hint: `A draft ends when its work comes back.${others}`,
  });
}

/** Ends a draft, and returns the backup ref that keeps it. */
export function retireDraft(repository: Repository, { ref, commit }: Draft): string {
  const saved = BACKUP_REFS + commit.slice(0, 12);
  updateRef(repository, { ref: saved, new: commit });
  updateRef(repository, { ref, old: commit, new: null });
  return saved;
}

/** Undoes {@link retireDraft}. */
export function reinstateDraft(repository: Repository, commit: Oid): void {
  if (listDrafts(repository).some((draft) => draft.commit === commit)) return;
  updateRef(repository, { ref: REFS + nextName(repository), old: null, new: commit });
}
