/**
 * Reads the `packed-refs` file. It has one `id SP name` line per ref, sorted bytewise. A `^id` line gives the peeled
 * value of the tag above it. A small file is read whole, and a large one is binary-searched. Git replaces the file by
 * renaming, so an open file is a consistent snapshot.
 */
import { Buffer } from "node:buffer";
import { closeSync, fstatSync, openSync } from "node:fs";
import { AgentqError } from "../../errors.ts";
import type { Oid } from "../types.ts";
import { OID_PATTERN } from "../objects/object-format.ts";
import { isOid } from "../objects/oid.ts";
import { cannot, isMissing, readAt } from "../files.ts";
import { byteString } from "../../platform/fs/path-bytes.ts";

const REF_LINE = new RegExp(`^${OID_PATTERN} .`);

export interface PackedRef {
  readonly name: string;
  readonly oid: Oid;
  /** The peeled value of an annotated tag, if the file records it. */
  readonly peeled: Oid | null;
}

export interface PackedRefs {
  get(name: string): PackedRef | null;
  /** Refs whose name starts with `prefix`, in byte order. */
  list(prefix: string): PackedRef[];
}

const WHOLE = 64 * 1024;
const STEP = 8 * 1024;
/** Enough bytes for one ref, its peeled value and the next line. */
const ONE = 384;
const NONE: PackedRefs = { get: () => null, list: () => [] };

const fromBytes = (bytes: string) =>
  /[\x80-\xff]/.test(bytes) ? Buffer.from(bytes, "latin1").toString("utf8") : bytes;

function corrupt(path: string, line: string): AgentqError {
  return new AgentqError(
    "repository-corrupt",
    `${path} has a malformed line: ${JSON.stringify(line.slice(0, 120))}.`,
    {
      details: { path },
    },
  );
}

/** Parses lines into refs whose names are still byte strings. */
function parseLines(text: string, path: string): PackedRef[] {
  const refs: { name: string; oid: Oid; peeled: Oid | null }[] = [];
  for (const line of text.split("\n")) {
    if (line === "" || line.startsWith("#")) continue;
    if (line[0] === "^" && isOid(line.slice(1)) && refs.length > 0) {
      refs.at(-1)!.peeled = line.slice(1);
    } else if (REF_LINE.test(line)) {
      const space = line.indexOf(" ");
      refs.push({
        oid: line.slice(0, space),
        name: line.slice(space + 1).replace(/\r$/, ""),
        peeled: null,
      });
    } else throw corrupt(path, line);
  }
  return refs;
}

const decoded = (ref: PackedRef): PackedRef => ({ ...ref, name: fromBytes(ref.name) });
const byName = (a: PackedRef, b: PackedRef) => a.name < b.name ? -1 : a.name > b.name ? 1 : 0;

function fromText(text: string, path: string): PackedRefs {
  const refs = parseLines(text, path).sort(byName);
  const map = new Map(refs.map((ref) => [ref.name, ref]));
  return {
    get: (name) => {
      const ref = map.get(byteString(name));
      return ref ? decoded(ref) : null;
    },
    list: (prefix) => {
      const wanted = byteString(prefix);
      return refs.filter((ref) => ref.name.startsWith(wanted)).map(decoded);
    },
  };
}

/** One command looks up many refs in the same file, so the last text stays parsed. */
let last: { readonly text: string; readonly refs: PackedRefs } | undefined;

function parsedOnce(text: string, path: string): PackedRefs {
  if (last?.text !== text) last = { text, refs: fromText(text, path) };
  return last.refs;
}

/** Binary-searches an open, sorted file. */
function searchable(fd: number, size: number, start: number, path: string): PackedRefs {
  const text = (at: number, length: number): string =>
    readAt(fd, at, Math.max(0, Math.min(length, size - at))).toString("latin1");

  /** Finds the first ref line that starts at or after `at`. Returns its start, end and name. */
  function refFrom(at: number): { begin: number; end: number; name: string } | null {
    let length = STEP / 8;
    for (;;) {
      // Read from one byte earlier to detect a line that starts exactly at `at`.
      const part = text(at - 1, length);
      const whole = at - 1 + part.length >= size;
      for (let line = part.indexOf("\n") + 1; line > 0;) {
        let end = part.indexOf("\n", line);
        if (end < 0 && whole && line < part.length) end = part.length;
        if (end < 0) break;
        if (part[line] !== "^" && part[line] !== "#" && end > line) {
          const space = part.indexOf(" ", line);
          if (space < 0 || !isOid(part.slice(line, space))) {
            throw corrupt(path, part.slice(line, end));
          }
          return { begin: at - 1 + line, end: at + end, name: part.slice(space + 1, end) };
        }
        line = end + 1;
      }
      if (whole) return null;
      length *= 4;
    }
  }

  /** Returns the offset of the first line whose name is at least `wanted`, or `size` if there is none. */
  function lowerBound(wanted: string): number {
    let low = start;
    let high = size;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      const ref = refFrom(middle);
      if (ref === null || ref.begin >= high) {
        // No line begins in the upper half: the answer is in the lower one, or is `high`.
        high = middle;
      } else if (ref.name < wanted) low = ref.end;
      else if (middle <= low) return ref.begin;
      else high = middle;
    }
    return refFrom(low)?.begin ?? size;
  }

  function list(wanted: string, limit: number): PackedRef[] {
    const found: PackedRef[] = [];
    let at = lowerBound(wanted);
    let rest = "";
    while (at < size) {
      const part = text(at, limit === 1 ? ONE : STEP);
      if (part === "") break;
      at += part.length;
      const lines = rest + part;
      // Hold back the incomplete last line and the ref before it, whose `^` line may be in the next chunk.
      const cut = at < size
        ? lines.lastIndexOf("\n", lines.lastIndexOf("\n") - 1) + 1
        : lines.length;
      const keep = at < size && lines[cut] === "^" ? lines.lastIndexOf("\n", cut - 2) + 1 : cut;
      rest = lines.slice(keep);
      for (const ref of parseLines(lines.slice(0, keep), path)) {
        if (!ref.name.startsWith(wanted) || found.length >= limit) return found;
        found.push(ref);
      }
    }
    return found;
  }

  return {
    get: (name) => {
      const wanted = byteString(name);
      const ref = list(wanted, 1)[0];
      return ref?.name === wanted ? decoded(ref) : null;
    },
    list: (prefix) => list(byteString(prefix), Infinity).map(decoded),
  };
}

/**
 * Opens `packed-refs` in `commonDir` while `work` runs. A missing file is treated as empty.
 * @throws `repository-corrupt`
 */
export function withPackedRefs<T>(commonDir: string, work: (refs: PackedRefs) => T): T {
  const path = `${commonDir}/packed-refs`;
  let fd: number;
  try {
    fd = openSync(path, "r");
  } catch (cause) {
    if (isMissing(cause)) return work(NONE);
    throw cannot(`open ${path}`, cause, { path });
  }
  try {
    const { size } = fstatSync(fd);
    if (size > WHOLE) {
      const head = readAt(fd, 0, 1024).toString("latin1");
      const header = head.slice(0, head.indexOf("\n") + 1);
      if (/^# pack-refs with:.* sorted( |\n)/.test(header)) {
        return work(searchable(fd, size, header.length, path));
      }
    }
    return work(parsedOnce(readAt(fd, 0, size).toString("latin1"), path));
  } finally {
    closeSync(fd);
  }
}
