/** Remembers for an hour what passed in `agentq try`, with one file in `<state>/runs/tried` for each candidate and base. */
import fs from "node:fs";
import { join } from "node:path";
import { attempt } from "../../../errors.ts";
import { readText } from "../../../git/files.ts";
import { hash } from "../../../platform/hash.ts";
import { quietly } from "../../../platform/quietly.ts";
import type { Job } from "./job.ts";
import type { RunRequest } from "./types.ts";

const VALID_MS = 3600_000;

type Tried = Pick<RunRequest, "tree" | "base" | "checks" | "tickets">;

interface Details {
  /** See {@link digestOfLocalFiles}. */
  readonly files: string;
  readonly warning?: string | undefined;
}

interface Stored {
  readonly checks: string;
  readonly variables: string;
  readonly details: Details | undefined;
}

/** Variables that only tell one shell, terminal or call of agentq from another. Any other may narrow a check. */
const SESSION_VARIABLES = [
  /^(_|PWD|OLDPWD|INIT_CWD|SHLVL|PS[1-4]|AGENTQ_.*)$/,
  /^(TERM|TERM_.*|COLORTERM|COLUMNS|LINES|WINDOWID|GPG_TTY|STY|WINDOW|TMUX|TMUX_PANE)$/,
  /^(SSH_(AUTH_SOCK|AGENT_PID|CLIENT|CONNECTION|TTY)|WT_SESSION|.*_SESSION_ID)$/,
  /^(ITERM|KITTY|WEZTERM|ALACRITTY|KONSOLE|GNOME_TERMINAL|ZELLIJ|VSCODE|STARSHIP)_/,
];

function digestOfVariables(): string {
  const names = Object.keys(process.env).sort()
    .filter((name) => !SESSION_VARIABLES.some((pattern) => pattern.test(name)));
  return hash("sha256", JSON.stringify(names.map((name) => [name, process.env[name]])));
}

/** A file such as `.env` may narrow a check too. */
export function digestOfLocalFiles({ localFiles = [] }: Job): string {
  const contents = localFiles.map(({ path, source }) => [path, readText(source, "latin1")]);
  return hash("sha256", JSON.stringify(contents));
}

export interface TriedPasses {
  add(request: Tried, details?: Details): void;
  detailsOf(request: Tried): Details | undefined;
  remove(request: Tried): void;
  /** Whether all these checks passed, in this order and with today's variables. A further check might depend on what they build. */
  covers(request: Tried): boolean;
}

/** @param scope identifies the machine and the queue */
export function triedPasses(state: string, scope: string): TriedPasses {
  const directory = join(state, "runs", "tried");
  // Checks may read the commits too, so the same files are not enough.
  function pathOf({ tree, base, tickets }: Tried): string {
    const candidates = tickets.map(({ message }) => message.candidate);
    return join(directory, hash("sha256", JSON.stringify([scope, tree, base, candidates])));
  }
  // A check's id may depend on the ticket's number, which `try` can only guess.
  const linesOf = ({ checks }: Tried) =>
    checks.map(({ command, sandbox, timeoutMs, setup, cache, compared }) =>
      hash(
        "sha256",
        JSON.stringify([command, sandbox, timeoutMs, setup, cache, ...compared ?? []]),
      ) + "\n"
    ).join("");
  const isRecent = (path: string) => Math.abs(Date.now() - fs.statSync(path).mtimeMs) < VALID_MS;
  function read(request: Tried): Stored | undefined {
    const path = pathOf(request);
    return attempt(() => isRecent(path) ? JSON.parse(fs.readFileSync(path, "utf8")) : undefined);
  }
  return {
    add: (request, details) =>
      quietly(() => {
        fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
        const stored: Stored = {
          checks: linesOf(request),
          variables: digestOfVariables(),
          details,
        };
        fs.writeFileSync(pathOf(request), JSON.stringify(stored), { mode: 0o600 });
        for (const path of fs.readdirSync(directory).map((name) => join(directory, name))) {
          if (!isRecent(path)) fs.unlinkSync(path);
        }
      }),
    remove: (request) => quietly(() => fs.unlinkSync(pathOf(request))),
    detailsOf: (request) => read(request)?.details,
    covers(request) {
      const stored = read(request);
      return stored?.variables === digestOfVariables() &&
        stored.checks.startsWith(linesOf(request));
    },
  };
}
