/** Scripts on whole queues: create, remove, count and clear. */
import { basePrefix, redisKeys } from "../keys.ts";
import { LIBRARY, MASTER, SERVER_ROLE } from "./library.ts";
import { queueScript, script } from "./prelude.ts";
import { COUNT_RETRIES, RETRY_SCORES } from "./retries.ts";

/** KEYS: names, meta. ARGV: queue, Unix seconds. Returns 1 if the queue was created, or 0 if it existed. */
export const CREATE = script(
  "create",
  `
-- Fail on a key that is not a hash before the name is registered.
redis.call('HEXISTS', KEYS[2], '')
if redis.call('SADD', KEYS[1], ARGV[1]) == 0 then return 0 end
redis.call('HSET', KEYS[2], 'created_at', ARGV[2], 'last_updated', ARGV[2])
return 1
`,
);

/** What follows a queue's name in each of its own keys, as Lua strings. Shared keys and prefixes are left out. */
const OWN_SUFFIXES = Object.values(redisKeys("", ""))
  .map((key) => key.slice(basePrefix("").length))
  .filter((suffix) => suffix.startsWith(":") && !suffix.endsWith(":"))
  .map((suffix) => `'${suffix}'`).join(", ");

/** KEYS: base prefix, names. ARGV: queue. Removes the queue and its subqueues, and returns their names. */
export const REMOVE = script(
  "remove",
  `${LIBRARY.with_payloads}${LIBRARY.delete_all}
-- Everything is read before the first deletion, so a key of the wrong type leaves every queue whole.
local queues, keys = {}, {}
for _, name in ipairs(redis.call('SMEMBERS', KEYS[2])) do
  if string.find(name .. '/', ARGV[1] .. '/', 1, true) == 1 then
    local own = KEYS[1] .. name
    table.insert(queues, name)
    for _, suffix in ipairs({ ${OWN_SUFFIXES} }) do table.insert(keys, own .. suffix) end
    with_payloads(keys, own .. ':msg:', own .. ':pending', own .. ':processing')
  end
end
delete_all(keys)
-- A replica refuses this write, even if it does not know the queue yet.
redis.call('SREM', KEYS[2], ARGV[1])
for _, name in ipairs(queues) do redis.call('SREM', KEYS[2], name) end
return queues
`,
);

/** KEYS: names. ARGV: whether to query the role. Returns the role, then the names. */
export const LIST = script(
  "list",
  `${SERVER_ROLE}
local answer = redis.call('SMEMBERS', KEYS[1])
table.insert(answer, 1, server_role(ARGV[1]))
return answer
`,
  true,
);

/**
 * KEYS: base prefix, names. ARGV: whether to query the role if a queue is empty or there are none, then the queues
 * (none means all). Returns the role as in STATUS, then triples: queue, pending, processing.
 */
export const STATUSES = statuses(
  "statuses",
  `
  local waiting = redis.call('LLEN', KEYS[1] .. queue .. ':pending') +
    redis.call('ZCARD', KEYS[1] .. queue .. ':agentq:delayed')
  local out = redis.call('ZCARD', KEYS[1] .. queue .. ':processing')`,
);

/** Like STATUSES, but a queue with a key of the wrong type gets -1 for both counts instead of failing the script. */
export const STATUSES_EACH = statuses(
  "statuses-each",
  `
  local waiting = redis.pcall('LLEN', KEYS[1] .. queue .. ':pending')
  local out = redis.pcall('ZCARD', KEYS[1] .. queue .. ':processing')
  local later = redis.pcall('ZCARD', KEYS[1] .. queue .. ':agentq:delayed')
  for _, each in ipairs({ waiting, out, later }) do
    if type(each) == 'table' and not string.find(each.err, 'WRONGTYPE', 1, true) then return each end
  end
  if type(waiting) == 'table' or type(out) == 'table' or type(later) == 'table' then
    waiting, out = -1, -1
  else
    waiting = waiting + later
  end`,
);

function statuses(name: string, counts: string) {
  return script(
    name,
    `${SERVER_ROLE}${COUNT_RETRIES}
local queues = {}
for i = 2, #ARGV do queues[#queues + 1] = ARGV[i] end
if #queues == 0 then
  queues = redis.call('SMEMBERS', KEYS[2])
  table.sort(queues)
end
local answer, empty = { ${MASTER} }, #queues == 0
for _, queue in ipairs(queues) do
  if redis.call('SISMEMBER', KEYS[2], queue) == 0 then
    return redis.error_reply('NOQUEUE ' .. queue)
  end${counts}
  empty = empty or waiting == 0 and out == 0
  answer[#answer + 1] = queue
  local retries = out > 0 and count_retries(KEYS[1] .. queue .. ':processing', out) or 0
  answer[#answer + 1] = waiting + retries
  answer[#answer + 1] = out - retries
end
if empty then answer[1] = server_role(ARGV[1]) end
return answer
`,
    true,
  );
}

/**
 * KEYS: base prefix, names. ARGV: queues (none means all). Returns {queue, key, expected type, actual type} for the
 * first key of the wrong type, or {}. Checks only the first 1,000 pending and processing messages of each queue.
 */
export const WRONG_KEY = script(
  "wrong-key",
  `
local function is_wrong(key, command, more)
  local answer
  if more then answer = redis.pcall(command, key, more) else answer = redis.pcall(command, key) end
  return type(answer) == 'table' and answer.err and string.find(answer.err, 'WRONGTYPE', 1, true)
end
local function told(queue, key, wanted)
  return { queue, key, wanted, redis.pcall('TYPE', key).ok or '' }
end
if is_wrong(KEYS[2], 'SISMEMBER', '') then return told('', KEYS[2], 'set') end
local queues = #ARGV > 0 and ARGV or redis.call('SMEMBERS', KEYS[2])
local parts = {
  { 'pending', 'LLEN', 'list' }, { 'processing', 'ZCARD', 'zset' },
  { 'meta', 'HEXISTS', 'hash', '' }, { 'agentq:deliveries', 'HEXISTS', 'hash', '' },
  { 'agentq:held', 'HEXISTS', 'hash', '' }, { 'agentq:failed', 'HEXISTS', 'hash', '' },
  { 'agentq:failed:data', 'HEXISTS', 'hash', '' }, { 'agentq:failed:order', 'ZCARD', 'zset' },
  { 'agentq:delayed', 'ZCARD', 'zset' }, { 'agentq:delayed:data', 'HEXISTS', 'hash', '' },
}
for _, queue in ipairs(queues) do
  local own = KEYS[1] .. queue .. ':'
  for _, part in ipairs(parts) do
    if is_wrong(own .. part[1], part[2], part[4]) then return told(queue, own .. part[1], part[3]) end
  end
end
for _, queue in ipairs(queues) do
  local own = KEYS[1] .. queue .. ':'
  local ids = redis.call('LRANGE', own .. 'pending', 0, 999)
  for _, member in ipairs(redis.call('ZRANGE', own .. 'processing', 0, 999)) do
    ids[#ids + 1] = string.match(member, '^([^|]*)')
  end
  for _, id in ipairs(ids) do
    if is_wrong(own .. 'msg:' .. id, 'GET') then return told(queue, own .. 'msg:' .. id, 'string') end
  end
end
return {}
`,
  true,
);

/**
 * KEYS: base prefix, names. ARGV: whether to query the role, then the queues.
 * Returns {1 if no queue has a message or else 0, role}, with the role as in STATUS.
 */
export const COMPLETE = script(
  "complete",
  `${SERVER_ROLE}
for i = 2, #ARGV do
  if redis.call('SISMEMBER', KEYS[2], ARGV[i]) == 0 then
    return redis.error_reply('NOQUEUE ' .. ARGV[i])
  end
end
for i = 2, #ARGV do
  local own = KEYS[1] .. ARGV[i]
  if redis.call('LLEN', own .. ':pending') + redis.call('ZCARD', own .. ':processing') +
      redis.call('ZCARD', own .. ':agentq:delayed') > 0 then
    return { 0, server_role(ARGV[1]) }
  end
end
return { 1, server_role(ARGV[1]) }
`,
  true,
);

/**
 * ARGV: queue, whether to query the role if nothing is pending.
 * Returns {pending, processing, role}. The role is MASTER if it was not queried.
 */
export const STATUS = queueScript(
  "status",
  `
local out = redis.call('ZCARD', processing)
local retries = count_retries(processing, out)
local waiting = redis.call('LLEN', pending) + redis.call('ZCARD', delayed) + retries
return { waiting, out - retries, waiting == 0 and server_role(ARGV[2]) or ${MASTER} }
`,
  { readOnly: true },
);

/** ARGV: queue. Returns the number of removed messages. */
export const CLEAR = queueScript(
  "clear",
  `
local count = redis.call('LLEN', pending) + redis.call('ZCARD', processing) + redis.call('ZCARD', delayed)
-- Delivery numbers go on, so that no old receipt fits a later message.
local last_delivery = redis.call('HGET', deliveries, '#')
delete_all(with_payloads({ pending, processing, deliveries, held, delayed, delayed_data }, messages, pending, processing))
if last_delivery then redis.call('HSET', deliveries, '#', last_delivery) end
return count
`,
);

/**
 * ARGV: queue, whether to query the role if there are no messages. Returns the role, then four values per message: id,
 * payload or false, ORDER, state. Messages in processing come first. Pending ones follow in order, with ORDER 0.
 * Retries and delayed ones have their due time in Unix microseconds as ORDER.
 */
export const MESSAGES = queueScript(
  "messages",
  `
local answer = { ${MASTER} }
local function add(id, payload, order, state)
  answer[#answer + 1] = id
  answer[#answer + 1] = payload
  answer[#answer + 1] = order
  answer[#answer + 1] = state
end
for _, member in ipairs(redis.call('ZRANGE', processing, 0, -1)) do
  local id = string.match(member, '^([^|]*)')
  local r = record(id)
  local payload = redis.call('HGET', held, id) or payload_of(id)
  local due = string.match(member, '|retry%-(%d+)$')
  add(id, payload, due or r and r.order or '0', due and 'pending' or 'processing')
end
for _, id in ipairs(redis.call('LRANGE', pending, 0, -1)) do
  local payload = payload_of(id)
  add(id, payload, '0', 'pending')
end
local later = redis.call('ZRANGE', delayed, 0, -1, 'WITHSCORES')
for i = 1, #later, 2 do add(later[i], read_delayed(later[i]), later[i + 1], 'pending') end
if #answer == 1 then answer[1] = server_role(ARGV[2]) end
return answer
`,
  { readOnly: true },
);

/** ARGV: queue, start index, whether to query the role. Returns the next message as {index, id, payload}, or {role}. */
export const PEEK = queueScript(
  "peek",
  `
local place = tonumber(ARGV[2])
while true do
  local id = redis.call('LINDEX', pending, place)
  if not id then break end
  if redis.call('HEXISTS', held, id) == 0 or is_retry(record(id)) then
    local payload = payload_of(id)
    return { place, id, payload }
  end
  place = place + 1
end
local now, delays, retries = int(now_us()), 0, 0
for at = redis.call('LLEN', pending), math.huge do
  local later = redis.call('ZRANGEBYSCORE', delayed, '-inf', now, 'WITHSCORES', 'LIMIT', delays, 1)
  local retry = redis.call('ZRANGEBYSCORE', processing, '${RETRY_SCORES}', now, 'WITHSCORES', 'LIMIT', retries, 1)
  local id, payload
  if retry[1] and (not later[1] or tonumber(retry[2]) < tonumber(later[2])) then
    id, retries = string.match(retry[1], '^([^|]*)'), retries + 1
    payload = payload_of(id)
  elseif later[1] then
    id, delays = later[1], delays + 1
    payload = not is_out(id) and read_delayed(id)
  else
    return { server_role(ARGV[3]) }
  end
  if payload and at >= place then return { at, id, payload } end
end
`,
  { readOnly: true },
);
