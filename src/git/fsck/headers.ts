/**
 * Checks the headers of commits and tags, with the message ids of git-fsck(1). Content is a byte string.
 *
 * Each kind of object has a table of the fields that it begins with. A field names the fault of leaving it out, and
 * has a function that returns the fault of its value.
 */
import { isRefName } from "../refs/ref-name.ts";
import type { MessageId, Report } from "./messages.ts";
import { isOid } from "../objects/oid.ts";

type Problem = readonly [id: MessageId, what: string];

interface Field {
  readonly name: string;
  /** Absent for an optional field. */
  readonly missing?: MessageId;
  /** Whether further lines with this name belong to the field, and whether they are a fault. */
  readonly repeated?: "allowed" | MessageId;
  problem(value: string): Problem | undefined;
}

const objectId = (id: MessageId) => (value: string): Problem | undefined =>
  isOid(value.toLowerCase()) ? undefined : [id, "a malformed object id"];

/** Dates are signed 64-bit numbers of seconds. */
const LAST_DATE = 2n ** 63n - 1n;

/** Checks `Name <email> seconds zone`, and returns the leftmost fault. */
function identityProblem(value: string): Problem | undefined {
  const [, name = "", open, close, when = ""] = /^([^<>]*)([<>]?)[^<>]*([<>]?)(.*)$/s.exec(value)!;
  if (open === "") return ["missingEmail", "a person without an email address"];
  if (open === ">") return ["badName", "a name that contains >"];
  if (name === "") return ["missingNameBeforeEmail", "an email address without a name"];
  if (!name.endsWith(" ")) return ["missingSpaceBeforeEmail", "no space before an email address"];
  if (close !== ">") return ["badEmail", "a malformed email address"];
  if (!when.startsWith(" ")) return ["missingSpaceBeforeDate", "no space before a date"];

  const [, seconds, zone = ""] = /^[ \t]+(\d+) (.*)$/s.exec(when) ?? [];
  if (seconds === undefined) return ["badDate", "a malformed date"];
  if (/^0./.test(seconds)) return ["zeroPaddedDate", "a date that begins with 0"];
  if (seconds.length > 19 || BigInt(seconds) > LAST_DATE) {
    return ["badDateOverflow", "a date that is too far in the future"];
  }
  return /^[+-]\d{4}$/.test(zone) ? undefined : ["badTimezone", "a malformed time zone"];
}

const COMMIT: readonly Field[] = [
  { name: "tree", missing: "missingTree", problem: objectId("badTreeSha1") },
  { name: "parent", repeated: "allowed", problem: objectId("badParentSha1") },
  {
    name: "author",
    missing: "missingAuthor",
    repeated: "multipleAuthors",
    problem: identityProblem,
  },
  { name: "committer", missing: "missingCommitter", problem: identityProblem },
];

const TAG: readonly Field[] = [
  { name: "object", missing: "missingObject", problem: objectId("badObjectSha1") },
  {
    name: "type",
    missing: "missingTypeEntry",
    problem: (type) =>
      /^(blob|tree|commit|tag)$/.test(type) ? undefined : ["badType", "an unknown object type"],
  },
  {
    name: "tag",
    missing: "missingTagEntry",
    problem: (name) =>
      isRefName(`refs/tags/${name}`) ? undefined : ["badTagName", "an invalid tag name"],
  },
  { name: "tagger", missing: "missingTaggerEntry", problem: identityProblem },
];

/** Reports the faults of a commit. @throws `Fault` from `report` */
export function checkCommit(content: string, report: Report): void {
  checkFields(content, COMMIT, report);
  if (content.includes("\0")) report("nulInCommit", "a NUL byte");
}

/** Reports the faults of an annotated tag. @throws `Fault` from `report` */
export function checkTag(content: string, report: Report): void {
  const others = checkFields(content, TAG, report);
  if (others.length > 0) report("extraHeaderEntry", "more header lines than a tag should have");
}

/** Checks the first header lines against `fields`, and returns the lines that follow them. */
function checkFields(content: string, fields: readonly Field[], report: Report): string[] {
  const blankLine = content.indexOf("\n\n");
  const header = blankLine < 0 ? content : content.slice(0, blankLine + 1);
  if (header.includes("\0")) report("nulInHeader", "a NUL byte in its header");
  if (!header.endsWith("\n")) report("unterminatedHeader", "a header line without an end");

  const lines = header.replace(/\n$/, "").split("\n");
  let next = 0;
  for (const { name, missing, repeated, problem } of fields) {
    const first = next;
    while (lines[next]?.startsWith(`${name} `) && (repeated || next === first)) {
      const found = problem(lines[next++]!.slice(name.length + 1));
      if (found) report(...found);
    }
    if (next === first && missing) report(missing, `no ${name} line`);
    if (next > first + 1 && repeated && repeated !== "allowed") {
      report(repeated, `more than one ${name} line`);
    }
  }
  return lines.slice(next);
}
