/** Errors and hints about the state directory. */
import { AgentqError, isAgentqError } from "../src/errors.ts";

export { stateOption } from "../src/landing/client/call/context.ts";

const CANNOT_CREATE: readonly unknown[] = ["EACCES", "EPERM", "EROFS", "ENOTDIR", "ENOENT"];

/** Converts a failure to create the state directory, its parents or its contents into `state-unavailable`. */
export function asStateUnavailable(stateDirectory: string, error: unknown): unknown {
  if (!isAgentqError(error, "io-error")) return error;
  const { path, errno } = error.details ?? {};
  if (typeof path !== "string" || !CANNOT_CREATE.includes(errno)) return error;
  if (!`${stateDirectory}/`.startsWith(`${path}/`) && !path.startsWith(`${stateDirectory}/`)) {
    return error;
  }
  return new AgentqError(
    "state-unavailable",
    `the state directory ${stateDirectory} can't be used: ${error.message}`,
    { cause: error, details: { ...error.details, path: stateDirectory } },
  );
}
