/** Writes the other fields of a JSON item for its agent. */
import { Buffer } from "node:buffer";

/** Whoever can comment on an issue must not instruct its agent. */
const COMMENTS = new Set(["comments", "reviews", "latestReviews"]);
const TOO_LARGE = JSON.stringify("(left out, because it is too large)");

const withoutComments = (key: string, value: unknown): unknown =>
  COMMENTS.has(key) ? undefined : value;

/** Compact JSON of at most `maxBytes`. The shortest fields get their room first. */
export function fieldsText(fields: object, maxBytes: number): string | undefined {
  const members = Object.entries(fields).filter(([key]) => !COMMENTS.has(key)).map((
    [key, value],
  ) => ({ label: `${JSON.stringify(key)}:`, json: JSON.stringify(value, withoutComments) }));
  const kept = new Map<string, string>();
  let room = maxBytes - 1;
  for (const { label, json } of members.toSorted((a, b) => a.json.length - b.json.length)) {
    const member = [label + json, label + TOO_LARGE].find((one) => Buffer.byteLength(one) < room);
    if (member === undefined) continue;
    kept.set(label, member);
    room -= Buffer.byteLength(member) + 1;
  }
  if (kept.size === 0) return undefined;
  return `{${members.flatMap(({ label }) => kept.get(label) ?? []).join(",")}}`;
}
