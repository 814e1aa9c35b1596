/** Runs a shell script in a pseudo-terminal, and reads what stays on the screen. It needs Bun. */
import { Buffer } from "node:buffer";

export const COLUMNS = 88;

interface TerminalOptions {
  cols: number;
  rows: number;
  data(terminal: unknown, bytes: Uint8Array): void;
  exit(): void;
}

declare const Bun: {
  spawn(
    command: string[],
    options: { cwd: string; env: Record<string, string>; terminal: TerminalOptions },
  ): { exited: Promise<number>; terminal: { close(): void } };
};

/**
 * Applies the cursor movements and erasures of agentq's progress lines. Long lines stay whole.
 * @throws for any other control sequence, so that no screen is silently wrong
 */
export function screenOf(output: string): string {
  const lines = [""];
  let row = 0;
  let column = 0;
  for (const [token] of output.matchAll(/\x1b\[[?\d;]*[A-Za-z]|[\0-\x1f]|[^\0-\x1f]+/g)) {
    const line = lines[row]!;
    const up = /^\x1b\[(\d+)A$/.exec(token);
    if (token[0]! >= " ") {
      lines[row] = line.slice(0, column).padEnd(column) + token + line.slice(column + token.length);
      column += token.length;
    } else if (token === "\r") {
      column = 0;
    } else if (token === "\n") {
      row += 1;
      lines[row] ??= "";
    } else if (token === "\x1b[K") {
      lines[row] = line.slice(0, column);
    } else if (token === "\x1b[J") {
      lines.splice(row, Infinity, line.slice(0, column));
    } else if (up) {
      row = Math.max(0, row - Number(up[1]));
    } else if (token !== "\x1b[?7l" && token !== "\x1b[?7h") {
      throw new Error(`unknown control sequence ${JSON.stringify(token)}`);
    }
  }
  return lines.join("\n");
}

export async function runInTerminal(
  script: string,
  options: { cwd: string; env: Record<string, string> },
): Promise<{ status: number; screen: string }> {
  const chunks: Uint8Array[] = [];
  const drained = Promise.withResolvers<void>();
  const child = Bun.spawn(["sh", "-c", script], {
    cwd: options.cwd,
    env: { ...options.env, TERM: "xterm" },
    terminal: {
      cols: COLUMNS,
      rows: 40,
      data: (_, bytes) => chunks.push(Buffer.from(bytes)),
      exit: () => drained.resolve(),
    },
  });
  const [status] = await Promise.all([child.exited, drained.promise]);
  child.terminal.close();
  return { status, screen: screenOf(Buffer.concat(chunks).toString()) };
}
