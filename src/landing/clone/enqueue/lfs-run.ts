/** Runs git-lfs once, and stops it if it hangs or keeps retrying a rejected credential. */
import { Buffer } from "node:buffer";
import { existsSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import {
  childEnvironment,
  soleCredentialHelper,
} from "../../../git/repository/child-environment.ts";
import type { ConfigEntry } from "../../../git/config/config-file.ts";
import type { Env } from "../../../git/config/config-sources.ts";
import type { Login } from "../../../git/types.ts";
import { throwIfAborted } from "../../../platform/clock.ts";
import { runCommand } from "../../../platform/process/process.ts";
import { temporaryDirectory } from "../../../platform/fs/temporary.ts";
import { whileWaiting } from "../../../platform/waiting.ts";

/** Our credential helper supplies its login only while a marker directory exists. A rejection removes it. */
const GIVE_LOGIN = '[ -d "$AGENTQ_LFS_VALID" ] && printf %s "$AGENTQ_LFS_LOGIN"';
const WITHDRAW_LOGIN = 'command -p rmdir "$AGENTQ_LFS_VALID" 2>/dev/null';

/** An extra credential helper, after the user's own, that reports each rejected credential. */
const REJECTED = "agentq-lfs-login-rejected\n";
const REPORT_REJECTION = {
  key: "credential.helper",
  value: `!f() { [ "$1" != erase ] || echo ${REJECTED.trim()} >&2; }; f`,
};
/** A token that expires is rejected once in each of git-lfs's eight transfers. */
const MAX_REJECTIONS = 16;

/** A line of git-lfs's progress meter, which it prints whenever the progress changes. */
const PROGRESS = /Uploading LFS objects:[^\r\n]*[\r\n]*/g;

export interface LfsRun {
  readonly cwd: string;
  /** Changes to this process's environment. */
  readonly env: Env;
  readonly settings: readonly ConfigEntry[];
  /** The only credential used for its server. For other servers, or if this is null, git's helpers are asked. */
  readonly login: Login | null;
  /** Milliseconds without progress after which git-lfs is stopped, or null for no limit. */
  readonly idleMs: number | null;
  readonly signal: AbortSignal | undefined;
}

export type LfsEnd =
  | { readonly why: "done" }
  | { readonly why: "login-rejected" }
  | { readonly why: "helpers-rejected" }
  | { readonly why: "idle" }
  /** `output` may hold secrets; `status` is an exit status or a signal's name. */
  | { readonly why: "failed"; readonly output: string; readonly status: string };

/** @param words git-lfs's arguments, quoted for the shell */
export async function runLfs(
  words: string,
  { cwd, env, settings, login, idleMs, signal }: LfsRun,
): Promise<LfsEnd> {
  const valid = login ? temporaryDirectory(tmpdir(), "agentq-lfs-") : undefined;
  const sole = login ? soleCredentialHelper(login.server, GIVE_LOGIN, WITHDRAW_LOGIN) : [];
  const enough = new AbortController();
  let rejections = 0;
  const watch = () => idleMs === null ? undefined : setTimeout(() => enough.abort(), idleMs);
  let idle = watch();
  const running = runCommand(`git-lfs ${words}`, {
    cwd,
    env: {
      ...childEnvironment(process.env, [...settings, REPORT_REJECTION, ...sole]),
      ...env,
      GIT_TERMINAL_PROMPT: "0",
      GIT_LFS_FORCE_PROGRESS: "1",
      AGENTQ_LFS_VALID: valid,
      ...(login &&
        { AGENTQ_LFS_LOGIN: `username=${login.username}\npassword=${login.password}\n` }),
    },
    // There is no overall timeout, because the content may be of any size.
    timeoutMs: Infinity,
    signal: signal ? AbortSignal.any([signal, enough.signal]) : enough.signal,
    onOutput(chunk) {
      clearTimeout(idle);
      idle = watch();
      rejections += Buffer.from(chunk).toString("latin1").split(REJECTED).length - 1;
      if (rejections >= MAX_REJECTIONS) enough.abort();
    },
  });
  try {
    const { exit, killedBy, tail } = await whileWaiting("waiting for git-lfs to upload", running);
    const output = Buffer.from(tail).toString().replaceAll(REJECTED, "").replace(PROGRESS, "");
    // After HTTP 422, git-lfs suggests setting lfs.contenttype and exits 0 without uploading anything.
    if (exit === 0 && !output.includes("lfs.contenttype")) return { why: "done" };
    // Report the rejection ourselves, because git-lfs would only say that it found no credentials.
    if (valid && !existsSync(valid)) return { why: "login-rejected" };
    return { why: "failed", output, status: String(exit ?? killedBy) };
  } catch (error) {
    throwIfAborted(signal);
    if (!enough.signal.aborted) throw error;
    return { why: rejections >= MAX_REJECTIONS ? "helpers-rejected" : "idle" };
  } finally {
    clearTimeout(idle);
    if (valid) rmSync(valid, { recursive: true, force: true });
  }
}
