/** Records what a job has changed, for its owner's review. The record outlasts the clone, and needs no origin. */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { dirname, join } from "node:path";
import { mergeBases } from "../../git/history/history.ts";
import type { DiffDocument } from "../../landing/clone/working-copy/schemas.ts";
import { writingTo } from "../../platform/fs/durable.ts";
import { failureReason } from "../../queuefs/worker/reason.ts";
import { redactorFor } from "../../secrets/redactor.ts";
import { privateIn } from "../agent/agent.ts";
import { logPathOf } from "../agent/logs.ts";
import type { Delivery } from "../job/delivery.ts";
import type { Changes } from "../rules/events.ts";
import type { Task } from "../rules/task.ts";
import { isFault } from "../worker/faults.ts";
import { inClone } from "./clones.ts";
import { diffOfClone } from "./patch.ts";

const MAX_FILES = 1000;
const MAX_FILE_BYTES = 256 * 1024;
const MAX_DIFF_BYTES = 2 * 1024 * 1024;

interface Diff {
  readonly files: DiffDocument["files"];
  /** One for each file. */
  readonly parts: readonly Uint8Array[];
}

async function diffOfTicket({ place }: Delivery, ticket: number): Promise<Diff> {
  const { files = [], patch = "" } = await place.use((client) =>
    client.show(ticket, { patch: true })
  );
  return { files, parts: patch.split(/(?<=\n)(?=diff --git )/).map((part) => Buffer.from(part)) };
}

/** The clone's work since it left the branch, committed or not. An open merge brings the branch's files. */
async function diffOfEdits({ run: { target } }: Delivery, clone: string): Promise<Diff> {
  const base = inClone(clone, ({ objects, refs, gitDir, head }) => {
    const [own, tip] = [head().oid, refs.get(`refs/remotes/origin/${target.branch}`)];
    if (!own || !tip) return "HEAD";
    return fs.existsSync(join(gitDir, "MERGE_HEAD"))
      ? tip
      : mergeBases(objects, own, tip)[0] ?? tip;
  });
  return await diffOfClone(clone, base);
}

function saveDiff({ record }: Delivery, { parts }: Diff, redact: (text: string) => string): void {
  let size = 0;
  const kept = parts.filter(({ length }) =>
    length <= MAX_FILE_BYTES && (size += length) <= MAX_DIFF_BYTES
  );
  const path = logPathOf(record, "diff");
  writingTo(path, () => {
    fs.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    fs.writeFileSync(path, redact(Buffer.concat(kept).toString()), { mode: 0o600 });
  });
}

async function changesOf(delivery: Delivery, clone: string, task: Task | null): Promise<Changes> {
  const { editsFrom } = delivery.record.job;
  const isOfTicket = task !== null && (task.landed !== null || editsFrom === null);
  const diff = isOfTicket
    ? await diffOfTicket(delivery, task.tickets.at(-1)!.ticket)
    : await diffOfEdits(delivery, clone);
  const redact = redactorFor(privateIn(delivery.run.source, clone).secrets);
  saveDiff(delivery, diff, redact);
  const files = diff.files.map((file) => ({ ...file, path: redact(file.path) }));
  const failed = task?.tickets.find(({ state }) => state === "failed");
  const before = failed &&
    new Set((await diffOfTicket(delivery, failed.ticket)).files.map(({ path }) => path));
  const pathsOf = (some: typeof files): string[] =>
    some.slice(0, MAX_FILES).map(({ path }) => path);
  return {
    fileCount: files.length,
    added: files.reduce((sum, { added }) => sum + added, 0),
    removed: files.reduce((sum, { removed }) => sum + removed, 0),
    files: files.slice(0, MAX_FILES),
    deleted: pathsOf(files.filter(({ status }) => status === "deleted")),
    afterFailure: pathsOf(
      files.filter(({ path, status }) => status !== "added" && before?.has(path) === false),
    ),
  };
}

/** Nothing but a fault of the machine or the origin keeps the job from ending. */
export async function noteChanges(delivery: Delivery, task: Task | null): Promise<void> {
  const { record: { job }, place, tell } = delivery;
  const clone = job.clone ?? (task === null ? job.earlier?.clone : null);
  if (!clone || !fs.existsSync(join(clone, ".git"))) return;
  try {
    await place.note({ type: "measured", changes: await changesOf(delivery, clone, task) });
  } catch (error) {
    if (isFault(error)) throw error;
    tell("warn", `its changes could not be listed: ${failureReason(error)}`);
  }
}
