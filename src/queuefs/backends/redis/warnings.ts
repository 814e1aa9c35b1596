/** Warnings about server settings that can lose messages or surprise users. */
import type { RedisAddress } from "./address.ts";
import type { RedisConnection } from "./connection.ts";
import { isReplicaServer } from "./role.ts";

/** One sentence for each warning. A query that the user may not run yields no warning. */
export async function redisWarnings(
  { mode, username, password }: RedisAddress,
  connection: RedisConnection,
): Promise<string[]> {
  const [memory, replica, open] = await Promise.all([
    connection.info("memory").catch(() => ""),
    mode === "single" ? isReplicaServer(connection) : false,
    password === null ? null : connection.takesAnyPassword(username ?? "default"),
  ]);
  const policy = /^maxmemory_policy:(\S+)/m.exec(memory)?.[1] ?? "noeviction";
  // Only Redis's own policies are known to evict nothing without a limit.
  const isUnlimited = policy.startsWith("allkeys-") && /^maxmemory:0\s/m.test(memory);
  const evicts = policy !== "noeviction" && !policy.startsWith("volatile-") && !isUnlimited;
  return [
    ...(evicts
      ? [
        `the server evicts keys when memory is low (maxmemory-policy ${policy}), so messages ` +
        "can vanish and queues can look complete; set the policy to noeviction",
      ]
      : []),
    ...(replica ? ["the server is a replica and may be behind its master"] : []),
    ...(open === true
      ? [
        "a password was given, but the server does not require one, so anyone who can reach " +
        "it can use it",
      ]
      : []),
  ];
}
