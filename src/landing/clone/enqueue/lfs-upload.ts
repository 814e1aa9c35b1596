/** Uploads LFS content with the installed git-lfs, which `git push` does through its pre-push hook. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { AgentqError } from "../../../errors.ts";
import type { ConfigEntry } from "../../../git/config/config-file.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import { decode } from "../../../git/transport/http/credential-bytes.ts";
import { givenCredential } from "../../../git/transport/http/credentials.ts";
import {
  parseRemoteUrl,
  type RemoteLocation,
  resolveRemote,
} from "../../../git/transport/remote.ts";
import type { Login, Origin } from "../../../git/types.ts";
import { throwIfAborted } from "../../../platform/clock.ts";
import { counted } from "../../../platform/format.ts";
import { shellWord } from "../../../platform/process/shell-word.ts";
import { withoutSecrets } from "../../../secrets/redactor.ts";
import { isInstalled } from "../../settings/sandbox.ts";
import { placeOfUrl } from "../outbox/matching.ts";
import type { PushTarget } from "./before-push.ts";
import { runLfs } from "./lfs-run.ts";

/** How many ids go on one command line. Before version 3.3, git-lfs cannot read them from standard input. */
const BATCH = 1000;
/** The idle limit in multiples of lfs.activitytimeout. It covers git-lfs's nine attempts and their pauses. */
const IDLE_TIMEOUTS = 20;
/** A URL may contain a password, so it is passed in the environment as this remote and not as an argument. */
const UNNAMED = "agentq-lfs";

/**
 * @param remote a remote's name or URL
 * @param ids the SHA-256 ids of content in the clone's LFS store
 * @param incomplete a commit with pointers to content that the clone lacks, which the origin must already have
 * @throws `lfs-upload-failed`
 */
export async function uploadLfs(
  clone: Repository,
  origin: Origin,
  remote: string,
  { ids, incomplete }: { readonly ids: readonly string[]; readonly incomplete: string | null },
  { signal, onNote }: PushTarget,
): Promise<void> {
  const what = incomplete ? "Git LFS content" : counted(ids.length, "Git LFS object");
  const failure = (why: string, hint?: string) =>
    new AgentqError(
      "lfs-upload-failed",
      `${what} of the new commits could not be uploaded: ${why}`,
      hint ? { hint } : {},
    );
  const missing = ["git-lfs", "git"].find((program) => !isInstalled(program));
  if (missing) throw failure(`${missing} is not installed`);

  const cwd = clone.workTree ?? clone.gitDir;
  const { name, pushUrl } = resolveRemote(clone.config, remote, cwd);
  const location = parseRemoteUrl(pushUrl, cwd);
  // Those of the environment, and those that the clone has only in memory.
  const settings: ConfigEntry[] = clone.config.entries().filter(({ level }) => level === "command");
  // git-lfs doesn't understand every spelling of a path.
  const url = location.kind === "file" ? `file://${placeOfUrl(location.path)}` : remote;
  if (name === null) settings.push({ key: `remote.${UNNAMED}.url`, value: url });
  else {
    // git-lfs takes the last pushurl, which must not be that of no-push.ts. It applies `insteadOf` itself.
    const key = `remote.${name}.pushurl`;
    const configured = clone.config.get(key) ?? clone.config.get(`remote.${name}.url`);
    settings.push({ key, value: location.kind === "file" ? url : configured });
  }
  const withheld = origin.tokenWithheld ? { AGENTQ_TOKEN: undefined } : {};
  const given = location.kind === "http" &&
    givenCredential(location.url, { ...process.env, ...withheld }, clone.config);
  // git-lfs asks only git's helpers and keeps the first answer. It does not know agentq's other credential sources.
  let login: Login | null = await origin.login?.(signal) ??
    (given ? { ...given, server: location.url } : null);
  const env = {
    ...withheld,
    // Set GIT_DIR only if git needs it: it makes git-lfs apply the clone's lfs.storage to an origin on disk too.
    ...(clone.workTree !== null && !existsSync(join(cwd, ".git")) &&
      { GIT_DIR: clone.gitDir, GIT_WORK_TREE: cwd }),
  };

  const idleMs = idleLimit(clone);

  onNote?.(`uploading ${what}`);
  const to = shellWord(name ?? UNNAMED);
  const pushes: string[] = [];
  for (let at = 0; at < ids.length; at += BATCH) {
    pushes.push(`--object-id -- ${to} ${ids.slice(at, at + BATCH).join(" ")}`);
  }
  // git-lfs checks that the server has locally missing content only when it pushes a commit.
  if (incomplete) pushes.push(`-- ${to} ${incomplete}`);
  for (const words of pushes) {
    const push = () => {
      const all = [...settings, ...withoutRejectedPassword(name ?? UNNAMED, location, login)];
      return runLfs(`push ${words}`, { cwd, env, settings: all, login, idleMs, signal });
    };
    let ended = await push();
    if (login && ended.why !== "done") {
      // The token may have expired during the upload. If the origin fails too, the upload's failure is reported.
      const renewed = await origin.login?.(signal, { fresh: true }).catch(() =>
        throwIfAborted(signal)
      );
      if (renewed && (renewed.password !== login.password || renewed.username !== login.username)) {
        login = renewed;
        ended = await push();
      }
    }
    if (ended.why === "login-rejected" && login?.isHelped) {
      login = null;
      ended = await push();
    }
    if (ended.why === "done") continue;
    if (ended.why === "login-rejected") {
      throw failure("the LFS server rejected the origin's credentials");
    }
    if (ended.why === "helpers-rejected") {
      throw failure(
        "the LFS server rejected the credentials from the credential helper or askpass",
      );
    }
    if (ended.why === "idle") {
      throw failure(
        `git-lfs made no progress in ${idleMs! / 1000} s`,
        `No ticket was made. Check the LFS server. The limit is ${IDLE_TIMEOUTS} times lfs.activitytimeout. Set that to 0 for no limit.`,
      );
    }
    // Remove query strings, because they often contain an upload URL's signature.
    const output = ended.output.replace(/(https?:\/\/[^\s?"]+)\?[^\s"]+/g, "$1");
    const said = withoutSecrets(output, process.env, [
      ...clone.config.entries(),
      ...settings,
      ...(login ? [{ key: "lfs.password", value: login.password || login.username }] : []),
    ]);
    throw failure(
      said.trim().slice(-2000) || `git-lfs ended with ${ended.status}`,
      incomplete && /missing|Unable to find/i.test(said) ? fetchHint(incomplete) : undefined,
    );
  }
}

/** git-lfs prefers a password in the URL to any other, so it must not see one that the origin has replaced. */
function withoutRejectedPassword(
  remote: string,
  location: RemoteLocation,
  login: Login | null,
): ConfigEntry[] {
  if (location.kind !== "http" || login?.server.origin !== location.url.origin) return [];
  const url = new URL(location.url);
  const isInUse = decode(url.username) === login.username &&
    decode(url.password) === login.password;
  if (url.password === "" || isInUse) return [];
  // With a user name, the URL does not match an `insteadOf` that would add the password again.
  url.username = "x-access-token";
  url.password = "";
  return [{ key: `remote.${remote}.pushurl`, value: url.href }];
}

/** git-lfs times out silent connections itself, but hangs if a batch response omits an object. */
function idleLimit({ config }: Repository): number | null {
  const seconds = Number(config.get("lfs.activitytimeout") ?? 30);
  const ms = seconds * IDLE_TIMEOUTS * 1000;
  return ms > 0 && ms < 2 ** 31 ? ms : null;
}

const fetchHint = (commit: string) =>
  `No ticket was made. Get the missing content from a remote that has it (git lfs fetch --all REMOTE ${commit}) ` +
  "and try again. GIT_LFS_SKIP_PUSH=1 submits the pointers without their content.";
