/** Recognizes credentials, installed dependencies and the files of agent programs. Paths are byte strings. */

const ENV_FILE = /(?:^|\/)\.env(?:\.[^/]+|~)?$/;
const ENV_TEMPLATE =
  /(?:^|[./_-])(?:example|sample|template|tmpl|tpl|dist|defaults?|schema)(?:\.[^/]+)?$/;
const LOCAL_ENV_FILE = /(?:^|\/)\.env(?:(?:\.[^/]+)?\.local|~)?$/;
const SETTINGS_FILE = /(?:^|\/)(?:\.env(?:rc)?(?:\.[^/]+)?|[^/]+\.env|\.npmrc|\.yarnrc\.yml)$/;
/** Translations, schemas and fixtures have these names too. */
const CREDENTIAL_JSON = /(?:^|\/)(?:credentials|client_secret[^/]*)\.json$/;
const CREDENTIAL_FILE =
  /(?:^|\/)(?:\.credentials\.json|[._]netrc|\.git-credentials|\.pgpass|\.pypirc|\.aws\/credentials|\.cargo\/credentials(?:\.toml)?|\.docker\/config\.json|\.kube\/config|[^/]+\.tfstate(?:\.backup)?)$/;
/** Key stores are binary and encrypted, so only their names tell. Trust stores and Android's debug key are public. */
const KEY_STORE =
  /(?:^|\/)(?!debug\.keystore$|[^/]*(?:trust|cacerts))[^/]*\.(?:p12|pfx|pk8|jks|jceks|keystore|kdbx)$/i;
const DEPENDENCY_FOLDER =
  /^(?:.*?\/)??(?:node_modules|bower_components|\.pnpm-store|_cacache|\.venv|\.tox|\.terraform|site-packages)(?=\/)/s;
/** The file that marks a Python virtual environment, whatever its folder is called. */
const VIRTUAL_ENVIRONMENT = /^(.+)\/pyvenv\.cfg$/s;
const BYTECODE = /^((?:.*\/)?__pycache__)\/[^/]+\.py[co]$/s;

/** `a.bak`, `a.orig`, `a.rej`, `a~` and `.a.swp`. The groups make up `a`. */
const BACKUP = /^(?:(.*)(?:\.bak|\.orig|\.rej|~)|(.*\/)?\.([^/]+)\.sw[op])$/s;

const PRIVATE_AGENT_FILE =
  /(?:^|\/)(?:\.agentq-plan|CLAUDE\.local\.md|\.claude\/(?:settings\.local\.json|scheduled_tasks\.lock)|\.codex\/auth\.json|\.gemini\/oauth_creds\.json|\.aider\.(?:chat\.history\.md|input\.history|tags\.cache[^/]*\/.+))$/;
/** A sandbox keeps commands from creating these, by mounting over an empty file that it makes for the purpose. */
const MOUNT_POINT =
  /(?:^|\/)\.(?:bashrc|bash_profile|zshrc|zprofile|profile|gitconfig|gitmodules|ripgreprc|mcp\.json|idea|vscode|codex|agents|claude(?:\/(?!\.(?:git)?keep$)[^/]+)?)$/;

const PEM_KEY = "-----BEGIN [A-Z0-9 ]*PRIVATE KEY(?: BLOCK)?-----";
/** A key file or a service account. Source code that only quotes a key does not match. */
const KEY_FILE = new RegExp(
  `^(?:\xef\xbb\xbf|\ufeff)?\\s*(?:${PEM_KEY}|PuTTY-User-Key-File-|\\{[^{]*"private_key":\\s*"${PEM_KEY})`,
);
/** In these files, certificates may come before the key. */
const KEY_BUNDLE = /\.(?:pem|key)$/;

/** How much of a file {@link isKeyFile} needs. */
export const KEY_FILE_BYTES = 16 * 1024;

export const DEPENDENCIES = "a dependency folder";
export const CREDENTIALS = "a credential file";
export const PRIVATE_KEY = "a private key";

/** What a file's name says that it holds, or null if it says nothing. */
export function credentialKind(path: string): string | null {
  if (ENV_FILE.test(path) && !ENV_TEMPLATE.test(path)) return "an environment file";
  if (KEY_STORE.test(path)) return "a key store";
  return CREDENTIAL_FILE.test(path) || CREDENTIAL_JSON.test(path) ? CREDENTIALS : null;
}

/** Whether files of this name belong to one machine, unlike `.env.production`. */
export function isLocalFile(path: string): boolean {
  return CREDENTIAL_FILE.test(path) || LOCAL_ENV_FILE.test(path) && !ENV_TEMPLATE.test(path);
}

/** Whether a file is named like a credential but lies among the sources, so that only its content can tell. */
export function mayBeSource(path: string): boolean {
  return CREDENTIAL_JSON.test(path) && path.includes("/") && !path.startsWith(".");
}

/** Whether a file consists of assignments, some of which may be secret. */
export function isSettingsFile(path: string): boolean {
  return SETTINGS_FILE.test(path) && !ENV_TEMPLATE.test(path);
}

/** The folder of a file that Python has cached, or null. Bytecode in any other folder was put there on purpose. */
export const bytecodeFolder = (path: string): string | null => BYTECODE.exec(path)?.[1] ?? null;

/** The file that `path` is a backup of, or null if it is none. */
export const originalOf = (path: string): string | null =>
  BACKUP.exec(path)?.slice(1).join("") ?? null;

export const isPrivateAgentFile = (path: string): boolean => PRIVATE_AGENT_FILE.test(path);

export const mayBeMountPoint = (path: string): boolean => MOUNT_POINT.test(path);

export function isKeyFile(path: string, start: string): boolean {
  return KEY_FILE.test(start) || KEY_BUNDLE.test(path) && new RegExp(PEM_KEY).test(start);
}

/**
 * Returns a function that gives the outermost dependency folder of a path, or null.
 * @param added all paths that the change adds
 */
export function dependencyFolders(added: readonly string[]): (path: string) => string | null {
  const environments = added.flatMap((path) => VIRTUAL_ENVIRONMENT.exec(path)?.[1] ?? []);
  return (path) =>
    environments.find((folder) => path.startsWith(`${folder}/`)) ??
      DEPENDENCY_FOLDER.exec(path)?.[0] ?? null;
}
