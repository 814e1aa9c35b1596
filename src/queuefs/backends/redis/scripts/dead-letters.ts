/** Scripts on dead letters, which are stored in separate keys of the queue. */
import { MASTER } from "./library.ts";
import { queueScript } from "./prelude.ts";

/**
 * ARGV: queue, first and last index (as in ZRANGE), whether to query the role if there are no results.
 * Returns the role, then four values per dead letter: name, facts, payload, Unix microseconds.
 */
export const FAILED_LIST = queueScript(
  "failed-list",
  `
local answer = { ${MASTER} }
for _, name in ipairs(redis.call('ZRANGE', failed_order, ARGV[2], ARGV[3])) do
  answer[#answer + 1] = name
  answer[#answer + 1] = redis.call('HGET', failed, name)
  answer[#answer + 1] = redis.call('HGET', failed_data, name)
  answer[#answer + 1] = redis.call('ZSCORE', failed_order, name)
end
if #answer == 1 then answer[1] = server_role(ARGV[4]) end
return answer
`,
  { readOnly: true },
);

/** ARGV: queue. Returns the number of dead letters, which is 0 if the queue has just been removed. */
export const FAILED_COUNT = queueScript(
  "failed-count",
  "return redis.call('ZCARD', failed_order)",
  { readOnly: true, asksItself: true },
);

/** ARGV: queue, dead letter, whether to query the role. Returns FAILED_LIST's four values, or {role} if not found. */
export const FAILED_SHOW = queueScript(
  "failed-show",
  `
local facts = redis.call('HGET', failed, ARGV[2])
if not facts then return { server_role(ARGV[3]) } end
return { ARGV[2], facts, redis.call('HGET', failed_data, ARGV[2]),
         redis.call('ZSCORE', failed_order, ARGV[2]) }
`,
  { readOnly: true },
);

/**
 * Retries all the dead letters or none. ARGV: queue, then for each: name, message id, the payload that was read, and
 * the one to enqueue.
 * Returns {} on success, or else {"gone" | "pending" | "processing", name}. A message whose payload exists but is not
 * pending is being processed, by agentq or by a program without leases.
 */
export const FAILED_RETRY = queueScript(
  "failed-retry",
  `
masters_word()
local seen = {}
for i = 2, #ARGV, 4 do
  local name, id = ARGV[i], ARGV[i + 1]
  if redis.call('HGET', failed_data, name) ~= ARGV[i + 2] then return { 'gone', name } end
  if seen[id] or redis.call('ZSCORE', delayed, id) then return { 'pending', name } end
  seen[id] = true
  local there = redis.call('EXISTS', messages .. id) == 1
  if there and redis.call('LPOS', pending, id) then return { 'pending', name } end
  local r = record(id)
  if is_retry(r) and is_out(id) then return { 'pending', name } end
  if there or r and r.owner ~= '' and redis.call('ZSCORE', processing, id .. '|' .. r.owner) then
    return { 'processing', name }
  end
end
for i = 2, #ARGV, 4 do
  put(ARGV[i + 1], ARGV[i + 3])
  redis.call('HDEL', failed, ARGV[i])
  redis.call('HDEL', failed_data, ARGV[i])
  redis.call('ZREM', failed_order, ARGV[i])
end
return {}
`,
);

/** ARGV: queue, cutoff time in Unix microseconds or "", dead letters (none means all). Returns the number deleted. */
export const FAILED_PRUNE = queueScript(
  "failed-prune",
  `
masters_word()
local chosen
if #ARGV > 2 then
  chosen = {}
  for i = 3, #ARGV do chosen[ARGV[i]] = true end
end
local last = ARGV[2] == '' and '+inf' or '(' .. ARGV[2]
local pruned = 0
for _, name in ipairs(redis.call('ZRANGEBYSCORE', failed_order, '-inf', last)) do
  if not chosen or chosen[name] then
    redis.call('HDEL', failed, name)
    redis.call('HDEL', failed_data, name)
    redis.call('ZREM', failed_order, name)
    pruned = pruned + 1
  end
end
return pruned
`,
);
