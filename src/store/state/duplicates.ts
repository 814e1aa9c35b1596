/** Finds duplicate keys in a JSON object. JSON.parse silently keeps only the last one. */

/** Returns the first key that occurs twice in one object, or null. The text must be valid JSON. */
export function duplicateName(json: string): string | null {
  /** For each open object, the keys seen so far. Null for an open array. */
  const open: (Set<string> | null)[] = [];
  for (let at = 0; at < json.length; at++) {
    switch (json[at]) {
      case "{":
        open.push(new Set());
        break;
      case "[":
        open.push(null);
        break;
      case "}":
      case "]":
        open.pop();
        break;
      case '"': {
        const end = endOfString(json, at);
        if (isFollowedByColon(json, end)) {
          const name = JSON.parse(json.slice(at, end)) as string;
          const names = open.at(-1);
          if (names?.has(name)) return name;
          names?.add(name);
        }
        at = end - 1;
      }
    }
  }
  return null;
}

/** Counts the occurrences of `part` in `text`. */
export function occurrences(text: string, part: string): number {
  let count = 0;
  for (let at = text.indexOf(part); at >= 0; at = text.indexOf(part, at + part.length)) count++;
  return count;
}

/** Returns the index after the string that begins at `start`. A regex would overflow its stack on long strings. */
export function endOfString(json: string, start: number): number {
  let at = start + 1;
  for (; json[at] !== '"'; at++) if (json[at] === "\\") at++;
  return at + 1;
}

function isFollowedByColon(json: string, at: number): boolean {
  while (json[at] === " " || json[at] === "\n" || json[at] === "\r" || json[at] === "\t") at++;
  return json[at] === ":";
}
