/**
 * Detects paths that are not valid UTF-8. The runtime decodes the current directory, arguments and
 * environment variables with U+FFFD for each invalid byte. The result would name a different directory, and
 * two paths could become the same. The original bytes are available from the kernel.
 */
import { Buffer, isUtf8 } from "node:buffer";
import { readlinkSync } from "node:fs";
import { AgentqError } from "../../errors.ts";
import { readSystemFile } from "./system-file.ts";

const REPLACED = "\ufffd";

/**
 * Throws `path-not-representable` if a component of `path` was decoded from invalid UTF-8. A name that really contains
 * U+FFFD is accepted, as is every name if /proc is unavailable.
 */
export function assertRepresentable(path: string): void {
  if (!path.includes(REPLACED)) return;
  const parts = new Set(path.split("/").filter((part) => part.includes(REPLACED)));
  for (const bytes of given()) {
    if (isUtf8(bytes)) continue;
    const shown = bytes.toString("utf8").split(/[/:=]/).find((part) => parts.has(part));
    if (shown === undefined) continue;
    throw new AgentqError(
      "path-not-representable",
      `the name ${escaped(bytes, shown)} in ${JSON.stringify(path)} is not UTF-8`,
      {
        hint: "Rename it, or use a directory whose whole path is valid UTF-8.",
        details: { path },
      },
    );
  }
}

/** Yields this process's current directory, arguments and environment variables as raw bytes. */
function* given(): Generator<Buffer> {
  try {
    yield readlinkSync("/proc/self/cwd", { encoding: "buffer" });
  } catch {
    // Not Linux, or no /proc.
  }
  for (const file of ["/proc/self/cmdline", "/proc/self/environ"]) {
    for (const entry of readSystemFile(file).split("\0")) yield Buffer.from(entry, "latin1");
  }
}

/** Returns the component of `bytes` that decodes to `shown`, with non-ASCII bytes in hexadecimal. */
function escaped(bytes: Buffer, shown: string): string {
  const parts = bytes.toString("latin1").split(/[/:=]/);
  const part = parts.find((one) => Buffer.from(one, "latin1").toString("utf8") === shown) ?? shown;
  return JSON.stringify(part.replace(/[\x7f-\xff]/g, (c) => `<${c.charCodeAt(0).toString(16)}>`));
}
