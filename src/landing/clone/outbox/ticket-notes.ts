/**
 * Notes each submission's ticket in an empty file named `<submission>.<ticket>`, without a sync. If a power
 * failure loses the note, the ticket is found by searching the queue for the submission's id. A file
 * `<submission>.told` marks a submitter that has its ticket number and does not wait for the result.
 */
import { closeSync, constants, openSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../../../errors.ts";
import { discard, namesIn } from "../../../git/files.ts";
import { errnoOf, ioError } from "../../../platform/fs/durable.ts";
import { makeBelow } from "../../../platform/fs/make-below.ts";

export interface TicketNotes {
  /** Maps the names of submissions to their ticket numbers. */
  read(): ReadonlyMap<string, number>;
  /** @throws `io-error` */
  write(name: string, ticket: number): void;
  /** The names of submissions whose submitters do not wait for a result. */
  reported(): ReadonlySet<string>;
  /** Records whether the submitter has stopped waiting. If the write fails, the submitter counts as waiting. */
  setReported(name: string, reported: boolean): void;
  /** Removes these submissions' notes. A note that cannot be removed is harmless without its submission. */
  remove(names: ReadonlySet<string>): void;
}

/** Creates a file without truncating it, following a symlink or blocking on a FIFO. */
const MAKE = constants.O_WRONLY | constants.O_CREAT | (constants.O_NOFOLLOW ?? 0) |
  (constants.O_NONBLOCK ?? 0);

const REPORTED = ".told";

/** The directory of the notes below the state directory. */
export const ticketNotesDirectory = (stateDirectory: string) => join(stateDirectory, "tickets");

export function ticketNotes(stateDirectory: string): TicketNotes {
  const directory = ticketNotesDirectory(stateDirectory);
  const files = (): string[] => namesIn(directory);
  const reportedNames = () =>
    files().flatMap((file) => file.endsWith(REPORTED) ? [file.slice(0, -REPORTED.length)] : []);
  const notes = (): { file: string; name: string; ticket: number }[] => {
    return files().flatMap((file) => {
      const match = /^(.+)\.(\d{1,15})$/.exec(file);
      return match ? [{ file, name: match[1]!, ticket: Number(match[2]) }] : [];
    });
  };
  const make = (path: string): void => {
    try {
      closeSync(openSync(path, MAKE, 0o600));
    } catch (cause) {
      if (errnoOf(cause) !== "ENOENT") throw cause;
      // Do not recreate the state directory. It holds the submission, so if it is missing, it was moved.
      makeBelow(stateDirectory, directory, 0o700);
      closeSync(openSync(path, MAKE, 0o600));
    }
  };
  const remove = (file: string): void => discard(join(directory, file));
  return {
    read: () => new Map(notes().map(({ name, ticket }) => [name, ticket])),
    write(name, ticket) {
      const path = join(directory, `${name}.${ticket}`);
      try {
        make(path);
      } catch (cause) {
        throw ioError("write", path, cause);
      }
    },
    reported: () => new Set(reportedNames()),
    setReported(name, reported) {
      // After a failure, the record is only kept longer.
      if (reported) attempt(() => make(join(directory, name + REPORTED)));
      else remove(name + REPORTED);
    },
    remove(names) {
      const noted = [
        ...notes(),
        ...reportedNames().map((name) => ({ file: name + REPORTED, name })),
      ];
      for (const { file, name } of noted) if (names.has(name)) remove(file);
    },
  };
}
