/** The author, committer and signature of a new commit, from git's variables and configuration. */
import { AgentqError, isAgentqError, orElse } from "../../../errors.ts";
import type { GitConfig } from "../../../git/config/config.ts";
import { parseCommit, serializeCommit } from "../../../git/objects/commit.ts";
import { formatIdentity, parseIdentity } from "../../../git/objects/identity.ts";
import { storeTree } from "../../../git/objects/tree-store.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { formatOf } from "../../../git/objects/object-format.ts";
import type { Overlay } from "../../../merge/overlay.ts";

type Role = "author" | "committer";

/**
 * The `Name <email> seconds zone` line for a role. Unlike git, one role stands in for the other, so that two variables are
 * enough.
 * @throws `identity-unknown`, `config-invalid`
 */
export function identityLine(config: GitConfig, role: Role): string {
  const { env } = process;
  const own = (who: Role, field: string) =>
    env[`GIT_${who}_${field}`.toUpperCase()] || config.get(`${who}.${field}`);
  const lookUp = (field: "name" | "email") =>
    own(role, field) || config.get(`user.${field}`) || (field === "email" && env.EMAIL) ||
    own(role === "author" ? "committer" : "author", field) || "";
  const line = formatIdentity({
    name: lookUp("name"),
    email: lookUp("email"),
    ...dateOf(`GIT_${role.toUpperCase()}_DATE`),
  });
  const missing = line.startsWith(" <") ? "name" : line.includes("<>") ? "email address" : null;
  if (missing === null) return line;
  throw new AgentqError("identity-unknown", `Cannot make a commit: your ${missing} is not set.`);
}

/** With `commit.gpgSign`, stores a signed copy of the commit and returns its id. @throws `signing-failed` */
export async function signIfConfigured(
  { config, objects, workTree, gitDir }: Repository,
  oid: Oid,
  signal = new AbortController().signal,
): Promise<Oid> {
  if (!config.getBoolean("commit.gpgSign")) return oid;
  const { sign } = await import("../../integrate/signer.ts");
  const { data } = objects.read(oid);
  const commit = parseCommit(data, oid);
  const signer = {
    config,
    cwd: workTree ?? gitDir,
    committer: parseIdentity(commit.committer),
    signal,
  };
  const value = await sign(signer, data).catch((cause) => {
    if (!isAgentqError(cause, "signing-failed")) throw cause;
    const reason = /\(.*\)/s.exec(cause.message)?.[0] ?? `(${cause.message})`;
    throw new AgentqError(
      "signing-failed",
      `commit.gpgSign is set, but the commit cannot be signed ${reason}.`,
      {
        cause,
        hint:
          "Check user.signingKey and gpg.format in git's configuration, or turn commit.gpgSign off.",
      },
    );
  });
  return objects.write(
    "commit",
    serializeCommit({
      ...commit,
      headers: [...commit.headers, { name: formatOf(commit.tree).signatureHeader, value }],
    }),
  );
}

/** Stores a commit whose tree may exist only in `scratch`, and signs it as configured. @throws `signing-failed` */
export function storeCommit(
  repository: Repository,
  scratch: Overlay,
  commit: Parameters<typeof serializeCommit>[0],
  signal?: AbortSignal,
): Promise<Oid> {
  const { objects } = repository;
  const unsigned = objects.batch(() => {
    storeTree(objects, scratch, commit.tree);
    return objects.write("commit", serializeCommit(commit));
  });
  return signIfConfigured(repository, unsigned, signal);
}

/** The `Name <email>` part of an identity line, for the reflog. */
export const withoutDate = (line: string): string => line.slice(0, line.lastIndexOf(">") + 1);

/** Who makes a decision: the clone's committer, or else the login name. Nothing verifies it. */
export function nameOfUser(clone: Repository | null): string {
  const line = clone &&
    orElse(null, () => identityLine(clone.config, "committer"), "identity-unknown");
  const identity = line === null ? null : parseIdentity(line);
  const login = process.env.USER || process.env.LOGNAME || "somebody";
  return (identity ? `${identity.name} <${identity.email}>` : login).slice(0, 200);
}

/** Reads git's own format (`1700000000 +0100`), ISO 8601 and RFC 2822. Defaults to now. */
function dateOf(variable: string): { seconds: number; timezone: string } {
  const text = process.env[variable]?.trim();
  const raw = text && /^(?:@(\d+)|(\d{9,}))(?: [+-]\d{4})?$/.exec(text);
  const date = !text ? new Date() : new Date(raw ? Number(raw[1] ?? raw[2]) * 1000 : text);
  if (!(date.getTime() >= 0)) {
    throw new AgentqError("config-invalid", `${variable} is not a date: ${JSON.stringify(text)}.`, {
      hint: "Write it like 2030-01-31T12:00:00+01:00, or unset it.",
    });
  }
  const offset = -date.getTimezoneOffset();
  const hhmm = Math.floor(Math.abs(offset) / 60) * 100 + Math.abs(offset) % 60;
  const local = `${offset < 0 ? "-" : "+"}${String(hhmm).padStart(4, "0")}`;
  const given = /[+-]\d\d:?\d\d$/.exec(text?.replace(/(Z|UTC|GMT)$/, "+0000") ?? "")?.[0];
  return { seconds: Math.floor(date.getTime() / 1000), timezone: given?.replace(":", "") ?? local };
}
