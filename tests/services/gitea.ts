/** A real Gitea on loopback, with its own ssh server and LFS. `GITEA` names the program; else it is on PATH. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { makeKey, startOn } from "../helpers/git-servers.ts";
import { freePort } from "../helpers/ports.ts";
import { gitEnv, tempDir } from "../helpers/git.ts";

/** Gitea hashes a token 10,000 times for each request. Every account also has this password, whose hash is cheap. */
export const PASSWORD = "password-of-a-test";

export const loginOf = (name: string): string => `Basic ${btoa(`${name}:${PASSWORD}`)}`;

export interface Gitea {
  /** Both end with the owner's name: `/NAME.git` follows. */
  readonly http: string;
  readonly ssh: string;
  readonly token: string;
  /** A home with the owner's key, and known_hosts that vouch for the server. */
  readonly home: string;
  /** Where the owner's bare repositories lie. */
  readonly repositories: string;
  api(method: string, path: string, body?: unknown, token?: string): Promise<unknown>;
  /** Creates an ordinary account, and returns a token for each of `scopes`. */
  addUser(name: string, ...scopes: string[]): string[];
  stop(): Promise<void>;
}

/** Gitea logs to stdout from another thread, so a warning can come before or after the token. */
function tokenIn(output: string): string {
  const token = /^[0-9a-f]{40}$/m.exec(output)?.[0];
  assert.ok(token, `Gitea printed no token: ${output}`);
  return token;
}

/** SHA-256 needs a newer git than Debian's. With `ownGit`, Gitea uses the one beside it, as conda-forge installs it. */
export async function startGitea({ ownGit = false } = {}): Promise<Gitea> {
  const program = process.env.GITEA ?? "gitea";
  const sibling = join(program, "../git");
  const dir = tempDir("agentq-gitea-");
  const home = join(dir, "client");
  mkdirSync(join(home, ".ssh"), { recursive: true });
  makeKey(join(home, ".ssh/id_ed25519"), "ed25519");
  makeKey(join(dir, "host"), "ed25519");
  const sshPort = await freePort();
  const where = ["--work-path", dir, "--config", join(dir, "app.ini")];
  const configure = (port: number): void =>
    writeFileSync(
      join(dir, "app.ini"),
      `I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = ${port}
ROOT_URL = http://127.0.0.1:${port}/
OFFLINE_MODE = true
GRACEFUL_HAMMER_TIME = 1s
LFS_START_SERVER = true
START_SSH_SERVER = true
BUILTIN_SSH_SERVER_USER = git
SSH_LISTEN_HOST = 127.0.0.1
SSH_PORT = ${sshPort}
SSH_ROOT_PATH = ${dir}/ssh
SSH_SERVER_HOST_KEYS = ${dir}/host
[database]
DB_TYPE = sqlite3
SQLITE_TIMEOUT = 20000
SQLITE_JOURNAL_MODE = WAL
[repository]
ROOT = ${dir}/repositories
[git]
PATH = ${ownGit && existsSync(sibling) ? sibling : "git"}
[security]
INSTALL_LOCK = true
PASSWORD_HASH_ALGO = pbkdf2$1$50
[i18n]
LANGS = en-US
NAMES = English
[oauth2]
; The default generates an RSA key at the first start, which takes seconds.
JWT_SIGNING_ALGORITHM = HS256
[cron.update_checker]
ENABLED = false
`,
    );
  // Each hook starts Gitea again, and would spend over a third of its time on garbage collection.
  const memory = ["GOGC=off", "GOMEMLIMIT=512MiB"];
  // Gitea keeps git's settings in a home of its own.
  const command = ["-u", "GIT_CONFIG_GLOBAL", ...memory, program, ...where];
  const gitea = (words: string): string => {
    const run = spawnSync("env", [...command, ...words.split(" ")], {
      env: gitEnv(),
      encoding: "utf8",
    });
    assert.equal(
      run.status,
      0,
      `${program} ${words} (set GITEA to the program): ${run.stderr}${run.stdout}`,
    );
    return run.stdout.trim();
  };
  configure(3000);
  gitea("migrate");
  const addUser: Gitea["addUser"] = (name, ...scopes) => {
    const user = `--username ${name}`;
    gitea(
      `admin user create ${user} --email ${name}@example.com --password ${PASSWORD} --must-change-password=false`,
    );
    return scopes.map((scope) =>
      tokenIn(gitea(`admin user generate-access-token ${user} -t ${scope} --scopes ${scope} --raw`))
    );
  };
  const [token] = addUser("ada", "all");
  const { port, stop } = await startOn((port) => {
    configure(port);
    return ["env", [...command, "web"]];
  });
  const api: Gitea["api"] = async (method, path, body, as) => {
    const authorization = as ? `token ${as}` : loginOf("ada");
    const answer = await fetch(`http://127.0.0.1:${port}/api/v1${path}`, {
      method,
      headers: { authorization, "content-type": "application/json" },
      body: JSON.stringify(body),
    });
    const text = await answer.text();
    assert.ok(answer.ok, `${method} ${path}: ${text}`);
    return JSON.parse(text || "null");
  };
  const publicKey = (path: string): string => readFileSync(`${path}.pub`, "utf8");
  await api("POST", "/user/keys", { title: "test", key: publicKey(join(home, ".ssh/id_ed25519")) });
  writeFileSync(
    join(home, ".ssh/known_hosts"),
    `[127.0.0.1]:${sshPort} ${publicKey(join(dir, "host"))}`,
  );
  return {
    http: `http://127.0.0.1:${port}/ada`,
    ssh: `ssh://git@127.0.0.1:${sshPort}/ada`,
    repositories: join(dir, "repositories/ada"),
    token,
    home,
    api,
    addUser,
    stop,
  };
}
