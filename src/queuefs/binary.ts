/**
 * Checks a file's first bytes to see whether this machine can execute it. This must be known in advance: if a script's
 * interpreter cannot be executed, the shell runs the script as shell code.
 */
import { Buffer } from "node:buffer";
import { closeSync, fstatSync, openSync, readdirSync, readSync } from "node:fs";

/** How the system's loader sees a file. `unknown` means that it is unreadable or cannot be classified here. */
export type Kind = "empty" | "script" | "program" | "foreign" | "text" | "unknown";

const ELF = "\x7fELF";
/** The ELF machine numbers (`e_machine`) that can run on each supported architecture. */
const MACHINES: Readonly<Record<string, readonly number[]>> = {
  x64: [62, 3],
  arm64: [183, 40],
};

/** Classifies a file. `foreign` is a damaged or wrong-architecture ELF file. `text` is neither ELF nor a script. */
export function kindOf(file: string): Kind {
  if (process.platform !== "linux" && process.platform !== "android") return "unknown";
  const machines = MACHINES[process.arch];
  const read = readHead(file, 64);
  if (read === null) return "unknown";
  const { head, size } = read;
  if (head.length === 0) return "empty";
  const text = head.toString("latin1", 0, 4);
  if (text.startsWith("#!")) return "script";
  if (machines === undefined || supportsForeignBinaries()) return "unknown";
  if (text !== ELF) return "text";
  return isWhole(head, size, machines) ? "program" : "foreign";
}

/** Returns a file's first bytes and its size, or null if it cannot be read. An executable file need not be readable. */
export function readHead(file: string, length: number): { head: Buffer; size: number } | null {
  try {
    const fd = openSync(file, "r");
    try {
      const buffer = Buffer.alloc(length);
      const head = buffer.subarray(0, readSync(fd, buffer, 0, length, 0));
      return { head, size: fstatSync(fd).size };
    } finally {
      closeSync(fd);
    }
  } catch {
    return null;
  }
}

/** True if the ELF header is complete, matches this machine, and its program header table fits in the file. */
function isWhole(head: Uint8Array, size: number, machines: readonly number[]): boolean {
  const wide = head[4] === 2;
  if (head.length < (wide ? 64 : 52) || (!wide && head[4] !== 1) || head[5] !== 1) return false;
  const view = new DataView(head.buffer, head.byteOffset, head.length);
  const [type, machine] = [view.getUint16(16, true), view.getUint16(18, true)];
  if ((type !== 2 && type !== 3) || !machines.includes(machine)) return false;
  const from = wide ? Number(view.getBigUint64(32, true)) : view.getUint32(28, true);
  const [each, count] = [
    view.getUint16(wide ? 54 : 42, true),
    view.getUint16(wide ? 56 : 44, true),
  ];
  return count > 0 && from + each * count <= size;
}

/** True if binfmt_misc has handlers, such as emulators. They may accept any file format. */
function supportsForeignBinaries(): boolean {
  try {
    return readdirSync("/proc/sys/fs/binfmt_misc").some((name) =>
      name !== "register" && name !== "status"
    );
  } catch {
    return false;
  }
}
