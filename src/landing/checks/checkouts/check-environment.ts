/** Filters the lander's environment for checks, which run untrusted code in another worktree. */
import { childEnvironment } from "../../../git/repository/child-environment.ts";
import { commandEntries } from "../../../git/config/config-command.ts";
import type { ConfigEntry } from "../../../git/config/config-file.ts";
import type { Env } from "../../../git/config/config-sources.ts";
import { holdsLogin, SECRET_SETTING } from "../../../secrets/known-secrets.ts";

const OPENS_THE_ORIGIN = /^AGENTQ_(TOKEN|REMOTE|BACKEND)$/;
/** The caller may be an agent of `run`, which goes on using its number. */
const CALLERS_SLOT = /^AGENTQ_SLOT(_LOCK)?$/;
/** Git reads no such variable, but CI systems store git credentials under names like these. */
const SECRET_NAME =
  /TOKEN|SECRET|PASSW|PASSPHRASE|CREDENTIAL|_(PASS|PSW|PWD|PAT|AUTH|KEY|CREDS)(_|$)/;
/** Variables that git needs for SSH and TLS. They are kept even if their names look secret. */
const TRANSPORT = /^GIT_(SSH|(PROXY_)?SSL_)/;
const WITHHELD_SETTING = /^credential\.|\.extraheader$|^core\.(worktree|bare)$/;

/** Returns changes to `env` that remove secrets, the slot number and repository locations, and that pass `settings` to git. */
export function checkEnvironment(env: Env, settings: readonly ConfigEntry[] = []): Env {
  const secret = Object.keys(env).filter((name) =>
    // With GIT_TRACE_REDACT=0, git prints credentials in a form that redaction misses.
    OPENS_THE_ORIGIN.test(name) || name === "GIT_TRACE_REDACT" ||
    (name.startsWith("GIT_") && !TRANSPORT.test(name) &&
      (SECRET_NAME.test(name) || holdsLogin(env[name] ?? "")))
  );
  const slot = Object.keys(env).filter((name) => CALLERS_SLOT.test(name));
  const inherited = commandEntries(env).filter(({ key, value }) =>
    !WITHHELD_SETTING.test(key) && !SECRET_SETTING.test(key) && !holdsLogin(`${key} ${value}`) &&
    // A proxy URL may have no scheme, so `holdsLogin` can miss it.
    !(key.endsWith(".proxy") && value?.includes("@"))
  );
  return {
    ...Object.fromEntries([...secret, ...slot].map((name) => [name, undefined])),
    ...childEnvironment(env, [...inherited, ...settings]),
  };
}
