/**
 * Assembles the Lua scripts. A queue script refers to keys by the variable names below, and ARGV[1] is the queue's
 * name. It gets only the keys and library functions that it uses, because each adds to the cost of every call. Leases
 * use the server's time, so the clients' clocks do not matter.
 */
import { createHash } from "node:crypto";
import type { RedisKeys } from "../keys.ts";
import { LIBRARY } from "./library.ts";
import { DELAY_LIBRARY } from "./delays.ts";
import { RETRY_LIBRARY } from "./retries.ts";

/**
 * A Lua script. When it is called with one extra key, it first checks that the user may run all its commands, and fails
 * without changing anything if not.
 */
export interface Script {
  readonly name: string;
  readonly source: string;
  readonly sha: string;
  /** The keys it takes, in order. */
  readonly keys: readonly (keyof RedisKeys)[];
  /** True when it changes nothing, so that it may be sent twice. */
  readonly readOnly: boolean;
}

/**
 * Builds a script for one queue, which fails with NOQUEUE if the queue is not registered. With `asksItself`, the body
 * makes that check, and can skip it when it finds a message. The `unprobed` keys need no type check, because the body
 * uses each of them before it changes anything, or not at all.
 */
export function queueScript(
  name: string,
  body: string,
  { readOnly = false, asksItself = false, unprobed = [] as readonly (keyof RedisKeys)[] } = {},
): Script {
  const first = asksItself ? "" : REQUIRE;
  const plainly = (text: string) => text.replace(/^\s*--.*\n/gm, "");
  const [library, own] = [plainly(libraryFor(first + body)), plainly(body)];
  const keys = (Object.keys(VARIABLES) as (keyof RedisKeys)[]).filter((key) =>
    uses(library + first + own, VARIABLES[key])
  );
  const types = readOnly
    ? ""
    : keys.filter((key) => !unprobed.includes(key)).map((key) => TYPE_ASKED[key] ?? "").join("");
  const source = `${library}${first}${types}${own}`;
  const heads = keys.map((key) => VARIABLES[key]);
  const head = `local ${heads.join(", ")} = ${keys.map((_, i) => `KEYS[${i + 1}]`).join(", ")}\n`;
  return { ...plain(name, `${head}${permissions(source, keys.length)}${source}`, readOnly), keys };
}

/** Builds a script that indexes KEYS itself. */
export function script(name: string, source: string, readOnly = false): Script {
  const keys = [...source.matchAll(/KEYS\[(\d+)\]/g)].map(([, n]) => Number(n));
  return plain(name, permissions(source, Math.max(...keys)) + source, readOnly);
}

/** Builds a script from source that checks its own permissions. */
export function plain(name: string, source: string, readOnly: boolean): Script {
  const sha = createHash("sha1").update(source).digest("hex");
  return { name, source, sha, keys: [], readOnly };
}

/** The commands that take at least one, two, three and four words. Redis 8 checks only a complete command. */
const ARITY = [
  "TIME",
  "DEL EXISTS GET LLEN LPOP SMEMBERS UNLINK ZCARD",
  "HDEL HEXISTS HGET HMGET LINDEX LPOS LPUSH RPUSH SADD SET SISMEMBER SREM ZREM ZSCORE",
  "HSET HSETNX LRANGE LREM ZADD ZRANGE ZRANGEBYSCORE ZREVRANGE",
].map((commands) => commands.split(" "));

/**
 * Generates the ACL check that runs when the script gets an extra key. It checks each command against the key or key
 * prefix that the command uses. Servers before Redis 7.0 do not support the check.
 */
function permissions(source: string, keys: number): string {
  const known = Object.values(VARIABLES);
  const wanted = new Set<string>();
  for (
    const [, command, on = ""] of source.matchAll(/redis\.call\('([A-Z]+)'(?:, ?([\w[\]]+))?/g)
  ) {
    const key = known.includes(on) || on.startsWith("KEYS[") ? on : "KEYS[1]";
    const arity = ARITY.findIndex((commands) => commands.includes(command!)) + 1;
    if (arity === 0) throw new Error(`The arity of the Redis command ${command} is not listed.`);
    wanted.add([`'${command}'`, key, "'0'", "'0'"].slice(0, arity).join(", "));
  }
  return `
if KEYS[${keys + 1}] and redis.acl_check_cmd then
  for _, words in ipairs({ ${[...wanted].map((words) => `{ ${words} }`).join(", ")} }) do
    if not redis.acl_check_cmd(unpack(words)) then
      return redis.error_reply('NOPERM the user may not run ' .. words[1] ..
        (words[2] and ' on ' .. words[2] or '') .. ': nothing was changed')
    end
  end
end
`;
}

/** What each key is called in the scripts. */
const VARIABLES: Record<keyof RedisKeys, string> = {
  names: "names",
  meta: "meta",
  pending: "pending",
  processing: "processing",
  messages: "messages",
  instances: "instances",
  deliveries: "deliveries",
  held: "held",
  delayed: "delayed",
  delayedData: "delayed_data",
  failed: "failed",
  failedData: "failed_data",
  failedOrder: "failed_order",
};

/**
 * Commands that fail if their key has the wrong type. They run before a script's first write, because Redis does not
 * roll back a script that fails.
 */
const TYPE_ASKED: Partial<Record<keyof RedisKeys, string>> = {
  meta: "redis.call('HEXISTS', meta, '')\n",
  pending: "redis.call('LLEN', pending)\n",
  processing: "redis.call('ZCARD', processing)\n",
  deliveries: "redis.call('HEXISTS', deliveries, '')\n",
  held: "redis.call('HEXISTS', held, '')\n",
  delayed: "local any_delayed = redis.call('ZCARD', delayed) > 0\n",
  delayedData: "redis.call('HEXISTS', delayed_data, '')\n",
  failed: "redis.call('HEXISTS', failed, '')\n",
  failedData: "redis.call('HEXISTS', failed_data, '')\n",
  failedOrder: "redis.call('ZCARD', failed_order)\n",
};

function uses(source: string, word: string): boolean {
  return new RegExp(`(?<![\\w'.])${word}(?![\\w'])`).test(source);
}

/** Returns the source of the functions that `body` calls, directly or indirectly, in library order. */
function libraryFor(body: string): string {
  const functions = { ...LIBRARY, ...DELAY_LIBRARY, ...RETRY_LIBRARY };
  const names = Object.keys(functions);
  const needed = new Set<string>();
  const add = (source: string) => {
    for (const name of names) {
      if (needed.has(name) || !source.includes(`${name}(`)) continue;
      needed.add(name);
      add(functions[name]!);
    }
  };
  add(body);
  return names.filter((name) => needed.has(name)).map((name) => functions[name]).join("");
}

const REQUIRE = `
if redis.call('SISMEMBER', names, ARGV[1]) == 0 then
  return redis.error_reply('NOQUEUE')
end
`;
