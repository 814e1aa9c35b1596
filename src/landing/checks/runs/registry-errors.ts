/** Recognizes an install that could not reach its registry. That only adds advice to the report. */
import { commandName } from "../../../advice/command.ts";
import { installsByItself, KEEP_PACKAGES } from "./own-install.ts";

const UNREACHABLE = new RegExp(
  [
    // npm, pnpm and Yarn
    "\\b(ENOTFOUND|EAI_AGAIN|ENETUNREACH|EHOSTUNREACH|ECONNREFUSED|ETIMEDOUT)\\b",
    // The C library, as pip, uv, apt and Go quote it
    "failure in name resolution|name or service not known|network is unreachable|no such host",
    // pip, uv, and Bun
    "failed to establish a new connection|error sending request for url|ConnectionRefused",
    // curl, Cargo, git and Bundler
    "could(n't| not) (resolve|reach) host",
    // Maven and Gradle
    "UnknownHostException",
  ].join("|"),
  "i",
);

/** A sentence for the report of a failed setup, if it applies. */
export function registryAdvice(output: string, setting = "setup"): string[] {
  if (!UNREACHABLE.test(output)) return [];
  return [
    `the ${setting} could not reach a server. If this machine has a network only while it is set up, ` +
    `run ${commandName("warm")} at that time`,
  ];
}

/** The same for a failed check without a setup. */
export function ownInstallAdvice(output: string, command: string): string[] {
  if (!installsByItself(command) || !UNREACHABLE.test(output)) return [];
  return [`this check installs in every run, and may have lacked its registry. ${KEEP_PACKAGES}`];
}
