/** Looks up users in /etc/passwd, which not every runtime reads. */
import { readSystemFile } from "../fs/system-file.ts";

/** Returns the name of the user with this id, or null if there is none. */
export function nameOfUser(uid: number): string | null {
  return find(([, , id]) => id === String(uid))?.[0] || null;
}

/** Returns the home directory of the named user, or null if there is none. */
export function homeOfUser(name: string): string | null {
  return find(([user]) => user === name)?.[5] || null;
}

/** Each line is NAME:x:UID:GID:GECOS:HOME:SHELL. */
function find(fits: (fields: readonly string[]) => boolean): readonly string[] | undefined {
  const lines = readSystemFile("/etc/passwd", "utf8").split("\n");
  return lines.map((line) => line.split(":")).find((fields) => fields.length >= 6 && fits(fields));
}
