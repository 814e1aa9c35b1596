/**
 * What a killed process leaves of a v1 message. fs-safe moves one in steps, between which it has two names:
 *
 *   claim   link ID.json ID.processing → rename ID.json .fs-safe-retirements/ID.json/entry → unlink entry
 *   fail    link ID.processing failed/ID.json → unlink ID.processing
 *
 * The same call made again completes either. Its ack and fail don't complete a claim: they leave the second name
 * behind, and that makes it refuse the id from then on.
 */
import { type BigIntStats, lstatSync } from "node:fs";
import { join } from "node:path";
import { AgentqError } from "../errors.ts";
import { errnoOf, ioError } from "../platform/durable.ts";
import { shellWord } from "./shell-word.ts";

export type MessageFiles = Readonly<
  Record<"pending" | "processing" | "retired" | "failed", string>
>;

/** Every name that fs-safe gives a message which isn't acknowledged. */
export function messageFiles(queueDir: string, failedDir: string, id: string): MessageFiles {
  return {
    pending: join(queueDir, `${id}.json`),
    processing: join(queueDir, `${id}.processing`),
    retired: join(queueDir, ".fs-safe-retirements", `${id}.json`, "entry"),
    failed: join(failedDir, `${id}.json`),
  };
}

/** A claim was begun and has not come to its end. */
export function isHalfClaimed({ pending, processing, retired }: MessageFiles): boolean {
  const claim = lookAt(processing);
  return claim !== undefined && (lookAt(retired) !== undefined || isSame(claim, lookAt(pending)));
}

/** What fs-safe can't claim past and never clears away by itself, as `identity-changed` with the way out; or null. */
export function obstacleToClaim(
  { pending, processing, retired }: MessageFiles,
): AgentqError | null {
  const obstacle = (path: string, what: string, hint: string) =>
    new AgentqError("identity-changed", `can't claim ${pending}: ${path} ${what}`, {
      hint,
      details: { path },
    });
  const claim = lookAt(processing);
  if (claim !== undefined) {
    return claim.isFile()
      ? null
      : obstacle(processing, "is no regular file", "Give it another name.");
  }
  const left = lookAt(retired);
  if (left === undefined) return null;
  return obstacle(
    retired,
    "is left of an interrupted claim",
    isSame(left, lookAt(pending))
      ? `It is a second name of the message. With nobody at work in the queue, run: rm ${
        shellWord(retired)
      }`
      : "It may be the only copy of an earlier message. To have it listed as processing, to ack or fail, " +
        `with nobody at work in the queue, run: mv ${shellWord(retired)} ${shellWord(processing)}`,
  );
}

/** What is at a path, if anything; no link is followed. Throws `io-error`. */
export function lookAt(path: string): BigIntStats | undefined {
  try {
    return lstatSync(path, { bigint: true, throwIfNoEntry: false });
  } catch (error) {
    if (errnoOf(error) === "ENOTDIR") return undefined;
    throw ioError("look at", path, error);
  }
}

export function isSame(file: BigIntStats, other: BigIntStats | undefined): boolean {
  return file.ino === other?.ino && file.dev === other.dev;
}
