/** Error codes of origins and their transports. */
import { advice, hintOf } from "../advice/text.ts";
import { command } from "../advice/command.ts";
import type { ErrorKind } from "./kind.ts";

export const ORIGIN_ERRORS = {
  "remote-unknown": { hint: "Name a remote of this clone, or pass its url." },
  "url-unsupported": {
    hint: "Use a path, user@host:path, or a file://, http(s)://, ssh:// or git:// url.",
  },
  "origin-not-found": {
    hint: "Check the remote's URL, and that you have read access to the repository.",
  },
  "atomic-unsupported": {
    hint: "The queue needs a server that supports atomic pushes. See docs/reference/origins.md.",
  },
  "auth-required": {
    hint: "Set AGENTQ_TOKEN, or add a credential to git's credential helper, ~/.netrc or the URL.",
  },
  "forbidden": { hint: "Ask for access to the repository, or use another credential." },
  "origin-unreachable": { hint: "Check the url and the network, then try again.", retryable: true },
  "origin-timeout": {
    hint: "The server is slow or not responding. Try again later.",
    retryable: true,
  },
  "host-key-unknown": {
    hint:
      "Check the server's key with its operator, then add it to ~/.ssh/known_hosts (ssh-keyscan) or connect once by hand.",
  },
  "host-key-changed": {
    hint:
      "Ask the server's operator whether the key was replaced. Only then remove the old one with ssh-keygen -R.",
  },
  "ssh-command-missing": {
    hint:
      "Install git on the server, or name its programs in remote.<name>.uploadpack and .receivepack.",
  },
  "tls-error": {
    hint: "Check the certificate. To trust your own CA, set GIT_SSL_CAINFO or http.sslCAInfo.",
  },
  "server-error": {
    hint: "Try again later, or ask the server's operator to check its log.",
    retryable: true,
  },
  "protocol-error": {
    hint: "Check that the URL points to a git server, for example with git ls-remote.",
  },
  "push-too-large": {
    hint: "The server limits the size of a request. Ask its operator to raise the limit.",
  },
  "host-unsupported": { hint: "Use a remote on GitHub, GitLab or Gitea." },
  "host-error": {
    ...hintOf(advice`Run ${command("doctor")} to check the host's API and the token.`),
  },
  "host-settings": {
    ...hintOf(
      advice`Change that setting on the host, then run ${
        command("land")
      }. See docs/guides/protected-branches.md.`,
    ),
  },
  "approval-needed": {
    ...hintOf(
      advice`When the pull request is approved, run ${command("submit", { pr: "NUMBER" })}.`,
    ),
    exit: 1,
  },
  "pull-request-unusable": {
    hint: "Pass the number of an open pull request for this branch that is ready for review.",
  },
} as const satisfies Record<string, ErrorKind>;
