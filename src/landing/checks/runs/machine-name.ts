/** The names under which a machine posts its runs. */
import { nodeOs } from "../../../platform/builtins.ts";
import { hash } from "../../../platform/hash.ts";

export function machineName(parts: readonly unknown[]): string {
  const host = nodeOs().hostname();
  const readable = host.split(".")[0]!.replace(/[^\w-]/g, "").slice(0, 40) || "machine";
  return `${readable}-${hash("sha256", JSON.stringify([host, ...parts])).slice(0, 8)}`;
}

/** The name that all clones with this host and state directory share. */
export const siteName = (state: string | null, identity: string | undefined): string =>
  machineName([state, identity]);

/** What text usually calls the machine of a run. Each of its clones has a name of its own, but they share the host name. */
export const hostOfMachine = (name: string): string => name.replace(/(?<=.)-[0-9a-f]{8}$/, "");

/** The host name, unless the same text must tell this machine from another of `named` that shares it. */
export function machineAmong(name: string, named: readonly string[]): string {
  const host = hostOfMachine(name);
  return named.some((other) => other !== name && hostOfMachine(other) === host) ? name : host;
}
