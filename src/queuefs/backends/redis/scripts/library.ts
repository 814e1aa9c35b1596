/**
 * Lua functions shared by the scripts, using the key names from `prelude.ts`. Redis does not roll back
 * a script that fails, so a message is always added to its new place before it leaves the old one.
 */

/** The results of `server_role`. UNTOLD means that the script may not run INFO. */
export const MASTER = 0, REPLICA = 1, UNTOLD = 2;

/** Queries the server's role inside a script, to save a round trip. */
export const SERVER_ROLE = `
local function server_role(asked)
  if asked ~= '1' then return ${MASTER} end
  local about = redis.pcall('INFO', 'replication')
  if type(about) ~= 'string' then return ${UNTOLD} end
  return string.find(about, 'role:slave', 1, true) and ${REPLICA} or ${MASTER}
end
`;

/** The functions by name. Each is listed after the functions that it calls. */
export const LIBRARY: Readonly<Record<string, string>> = {
  server_role: SERVER_ROLE,
  now_ms: `
local function now_ms()
  local time = redis.call('TIME')
  return time[1] * 1000 + math.floor(time[2] / 1000)
end
`,
  now_us: `
local function now_us()
  local time = redis.call('TIME')
  return time[1] * 1e6 + time[2]
end
`,
  int: `
local function int(number)
  return string.format('%.0f', number)
end
`,
  parse: `
-- DELIVERY|UNTIL|LENGTH|ORDER|ATTEMPTS|OWNER; the owner is empty while the message is pending.
local function parse(text)
  if not text then return nil end
  local n, till, length, order, attempts, owner =
    string.match(text, '^(%d+)|(%d+)|(%d+)|(%d+)|(%d+)|(.*)$')
  if not n then return nil end
  return { n = n, till = till, length = length, order = order, attempts = tonumber(attempts),
           owner = owner }
end
`,
  record: `
local function record(id)
  return parse(redis.call('HGET', deliveries, id))
end
`,
  save: `
local function save(id, r)
  redis.call('HSET', deliveries, id, table.concat(
    { r.n, r.till, r.length, r.order, int(r.attempts), r.owner }, '|'))
end
`,
  holder: `
-- Returns the owner in a delivery record if the record matches the receipt. For kind 'lease', the token is
-- DELIVERY.OWNER. For kind 'owner', it is the owner's name or a prefix of it.
local function holder(text, kind, token)
  local n, owner = string.match(text or '', '^(%d+)|%d+|%d+|%d+|%d+|(.+)$')
  if not n then return nil end
  local wanted = kind == 'lease' and n .. '.' .. owner or string.sub(owner, 1, string.len(token))
  return wanted == token and owner or nil
end
`,
  current: `
-- Returns the record of the delivery that a receipt names, if that is the latest delivery and is still in processing.
-- Another program may have ended it.
local function current(id, kind, token)
  local text = redis.call('HGET', deliveries, id)
  local owner = holder(text, kind, token)
  return owner and redis.call('ZSCORE', processing, id .. '|' .. owner) and parse(text) or nil
end
`,
  masters_word: `
-- A no-op write, for scripts that may find nothing to do. A replica, which may be behind its master, refuses it. It
-- also lets the rest of the script run on a server that is out of memory.
local function masters_word()
  redis.call('HDEL', deliveries, '')
end
`,
  has_newer: `
-- Whether an id that is being processed also has a pending generation.
local function has_newer(id, r)
  return redis.call('HEXISTS', held, id) == 1 or
    string.match(redis.call('HGET', delayed_data, id) or '', '^%d+|(%d+)|') == r.n
end
`,
  superseded: `
-- Ends the delivery of an older generation where a newer one is pending.
local function superseded(id, member)
  redis.call('ZREM', processing, member)
  if redis.call('HDEL', held, id) == 0 then redis.call('DEL', messages .. id) end
  redis.call('HDEL', deliveries, id)
end
`,
  place_back: `
-- Returns messages to their old positions, then removes them from processing. Only previously returned messages at the
-- front of the list can belong before them.
local function place_back(ids, members)
  if #ids == 0 then return end
  -- Check that pushing works before removing anything from the list.
  redis.call('LPUSH', pending, ids[1])
  redis.call('LPOP', pending)
  local function order(id)
    local r = record(id)
    return r and tonumber(r.order) or 0
  end
  local entries, last = {}, 0
  for _, id in ipairs(ids) do
    local at = order(id)
    entries[#entries + 1] = { id, at, #entries }
    if at > last then last = at end
  end
  while true do
    local id = redis.call('LINDEX', pending, 0)
    if not id then break end
    local r = record(id)
    if not r or r.order == '0' or tonumber(r.order) > last then break end
    redis.call('LPOP', pending)
    entries[#entries + 1] = { id, tonumber(r.order), #entries }
  end
  table.sort(entries, function(a, b)
    if a[2] ~= b[2] then return a[2] < b[2] end
    return a[3] < b[3]
  end)
  for i = #entries, 1, -1 do redis.call('LPUSH', pending, entries[i][1]) end
  for _, member in ipairs(members) do redis.call('ZREM', processing, member) end
end
`,
  payload_of: `
-- Returns the payload, or false if it is missing. If the key has the wrong type, returns false and {key, type}, because
-- an error here would leave the script's work half done.
local function payload_of(id)
  local key = messages .. id
  local payload = redis.pcall('GET', key)
  if type(payload) ~= 'table' then return payload end
  if string.find(payload.err, 'WRONGTYPE', 1, true) then
    return false, { key, redis.pcall('TYPE', key).ok or '' }
  end
  return redis.call('GET', messages .. id)
end
`,
  put: `
-- Adds a message to the back of the queue, replacing a pending one with the same id. The caller must check that any
-- existing payload key is a string, and that no program without leases is processing the id, because that program's ack
-- would delete the new payload.
local function put(id, payload)
  local old = redis.call('GET', messages .. id)
  local r = old and record(id)
  local out = r and r.owner ~= '' and redis.call('ZSCORE', processing, id .. '|' .. r.owner)
  -- Start with the writes that a server refuses when it is out of memory, since it refuses none after the first change.
  -- Add the message to its new place before removing it from the old one.
  if out then redis.call('HSETNX', held, id, old) end
  redis.call('SET', messages .. id, payload)
  local length = redis.call('RPUSH', pending, id)
  if not out then
    redis.call('HDEL', held, id)
    redis.call('HDEL', deliveries, id)
  end
  while old and redis.call('LPOS', pending, id) < length - 1 do
    redis.call('LREM', pending, 1, id)
    length = length - 1
  end
end
`,
  keep_alive: `
-- Writes the owner's heartbeat, for programs that rely on heartbeats.
local function keep_alive(owner, ms)
  if ms ~= '' then redis.call('SET', instances .. owner .. ':alive', '1', 'PX', ms) end
end
`,
  touch: `
local function touch(seconds)
  if seconds ~= '' then redis.call('HSET', meta, 'last_updated', seconds) end
end
`,
  bury: `
local function bury(id, attempts, reason, payload, at)
  local name, n = id, 1
  while redis.call('HEXISTS', failed, name) == 1 do
    n = n + 1
    name = id .. '.' .. int(n)
  end
  redis.call('HSET', failed, name, cjson.encode({ id = id, reason = reason, attempts = attempts }))
  if payload then redis.call('HSET', failed_data, name, payload) end
  -- Keep the scores increasing, even within one millisecond.
  local score, last = at * 1000, redis.call('ZREVRANGE', failed_order, 0, 0, 'WITHSCORES')[2]
  if last and tonumber(last) >= score then score = tonumber(last) + 1 end
  redis.call('ZADD', failed_order, int(score), name)
end
`,
  fail: `
-- Moves a message from processing to the dead letters. tried is 0 if this delivery does not count as an attempt.
local function fail(id, r, reason, at, tried)
  local older, payload, foreign = redis.call('HGET', held, id), nil, nil
  if not older then payload, foreign = payload_of(id) end
  bury(id, r.attempts + (tried or 1), reason, older or payload, at)
  redis.call('ZREM', processing, id .. '|' .. r.owner)
  redis.call('HDEL', deliveries, id)
  if older then redis.call('HDEL', held, id)
  elseif not foreign then redis.call('DEL', messages .. id) end
  return 1
end
`,
  give_back: `
-- Ends a delivery without an ack. Returns 2 if a newer generation superseded it, or else 1. If back is given, the
-- message is listed for place_back, uncounted. Otherwise it goes to the back and the attempt is counted.
local function give_back(id, r, back, members)
  local member = id .. '|' .. r.owner
  if has_newer(id, r) then
    superseded(id, member)
    return 2
  end
  masters_word()
  r.owner = ''
  if back then
    save(id, r)
    back[#back + 1] = id
    members[#members + 1] = member
    return 1
  end
  r.attempts = r.attempts + 1
  r.order = '0'
  save(id, r)
  redis.call('RPUSH', pending, id)
  redis.call('ZREM', processing, member)
  return 1
end
`,
  with_payloads: `
-- Adds to keys the payload key of each id in a list and of each ID|OWNER in a sorted set, and returns keys.
local function with_payloads(keys, prefix, list, set)
  local function add(entries, id_pattern)
    for _, entry in ipairs(entries) do table.insert(keys, prefix .. string.match(entry, id_pattern)) end
  end
  add(redis.call('LRANGE', list, 0, -1), '.*')
  add(redis.call('ZRANGE', set, 0, -1), '[^|]*')
  return keys
end
`,
  delete_all: `
-- Deletes keys in batches, because a single call could overflow the Lua stack.
local function delete_all(list)
  for from = 1, #list, 1000 do
    redis.call('UNLINK', unpack(list, from, math.min(from + 999, #list)))
  end
end
`,
};
