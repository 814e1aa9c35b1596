/** Scripts that enqueue, deliver and settle messages. A receipt is three arguments: id, "lease" or "owner", token. */
import { queueScript } from "./prelude.ts";

/**
 * Lua fragment that refuses a server which may evict a key that does not expire, as `warnings.ts` decides it. It runs
 * only when `last_updated` is due.
 */
export const refuseEviction = `
local memory = ARGV[2] ~= '' and redis.pcall('INFO', 'memory')
local policy = type(memory) == 'string' and string.match(memory, 'maxmemory_policy:(%S+)')
if policy and policy ~= 'noeviction' and not string.find(policy, '^volatile%-') then
  local unlimited = string.find(policy, '^allkeys%-') and string.find(memory, '%smaxmemory:0%s')
  if not unlimited then return redis.error_reply('EVICTS ' .. policy) end
end
`;

/**
 * Enqueues messages with newly generated ids.
 * ARGV: queue, Unix seconds ("" if `last_updated` was written recently), then id and envelope for each message.
 */
export const ENQUEUE_NEW = queueScript(
  "enqueue",
  `
${refuseEviction}
touch(ARGV[2])
for i = 3, #ARGV, 2 do
  redis.call('SET', messages .. ARGV[i], ARGV[i + 1])
  redis.call('RPUSH', pending, ARGV[i])
end
return {}
`,
);

/** Lua fragment that ends the script if an id cannot be enqueued. Each message has `width` arguments. */
const admitIds = (width: number) => `
${refuseEviction}
local refused = {}
for i = 3, #ARGV, ${width} do
  local id = ARGV[i]
  if redis.call('EXISTS', messages .. id) == 1 then
    local r = record(id)
    local ours = r and r.owner ~= '' and redis.call('ZSCORE', processing, id .. '|' .. r.owner)
    if not ours and not redis.call('LPOS', pending, id) then
      refused[#refused + 1] = id
    else
      -- Fail on a key of the wrong type before anything is changed.
      redis.call('GET', messages .. id)
    end
  end
end
if #refused > 0 then return refused end
touch(ARGV[2])
`;

/**
 * Like ENQUEUE_NEW, for ids that may already exist. Returns the ids that a program without leases is processing. If
 * there are any, nothing is enqueued.
 */
export const ENQUEUE_GIVEN = queueScript(
  "enqueue",
  `
${admitIds(2)}
for i = 3, #ARGV, 2 do
  put(ARGV[i], ARGV[i + 1])
  if any_delayed then drop_delayed(ARGV[i]) end
  drop_retry(ARGV[i])
end
return refused
`,
);

/** Like ENQUEUE_GIVEN, with a third argument for each message: its delay in milliseconds, which may be 0. */
export const ENQUEUE_DELAYED = queueScript(
  "enqueue",
  `
${admitIds(3)}
for i = 3, #ARGV, 3 do
  local id, ms = ARGV[i], tonumber(ARGV[i + 2])
  if ms > 0 then
    delay(id, ARGV[i + 1], 0, is_out(id) and record(id).n or '0', due_after(ms))
    drop_pending(id)
  else
    put(id, ARGV[i + 1])
    drop_delayed(id)
  end
  drop_retry(id)
end
return refused
`,
);

/** Lua fragment that dequeues. ARGV: queue, count, owner, lease ms. Sets `answer`, and `taken` to the count. */
const take = `
masters_word()
local count, owner, length = tonumber(ARGV[2]), ARGV[3], ARGV[4]
local time = redis.call('TIME')
local at = time[1] * 1000 + math.floor(time[2] / 1000)
local till = '|' .. int(at + length) .. '|' .. length .. '|'
local now = time[1] * 1e6 + time[2]
if count > 0 and (release_retries(now, count) or any_delayed) then
  local first = redis.call('ZRANGE', delayed, '0', '0', 'WITHSCORES')[2]
  if first and tonumber(first) <= now then promote(now, count) end
end
local answer, taken, skipped = {}, 0, 0
while taken < count do
  local id = redis.call('LINDEX', pending, skipped)
  if not id then break end
  local known = redis.call('HMGET', deliveries, '#', id)
  local r = known[2] and parse(known[2])
  -- Skip the message while an older generation is being processed. That generation always has a record. If it only
  -- waits for a retry, another program has enqueued its replacement.
  if r and r.owner ~= '' and redis.call('HEXISTS', held, id) == 1 then
    if not drop_retry(id) then skipped = skipped + 1 end
  else
    local n = int((tonumber(known[1]) or at * 1000) + 1)
    local attempts = r and r.attempts or 0
    local order = r and r.order ~= '0' and r.order or n
    redis.call('HSET', deliveries, '#', n, id,
      n .. till .. order .. '|' .. attempts .. '|' .. owner)
    redis.call('ZADD', processing, time[1], id .. '|' .. owner)
    if skipped == 0 then redis.call('LPOP', pending) else redis.call('LREM', pending, 1, id) end
    -- No older generation is being processed, so drop any held payload that another program left behind.
    if r and r.owner == '' then redis.call('HDEL', held, id) end
    answer[taken * 4 + 1] = id
    local payload, foreign = payload_of(id)
    answer[taken * 4 + 2] = foreign or payload
    answer[taken * 4 + 3] = n
    answer[taken * 4 + 4] = attempts
    taken = taken + 1
  end
end
`;
/** Lua fragment that checks that the queue exists, unless the condition `found` already proves it. */
const noQueueUnless = (found: string) => `
if not (${found}) and redis.call('SISMEMBER', names, ARGV[1]) == 0 then
  return redis.error_reply('NOQUEUE')
end
`;

/**
 * ARGV: queue, count, owner, lease ms, heartbeat TTL in ms ("" if none is due). Returns four values per delivery: id,
 * payload, delivery number, attempts. The payload is nil if missing, or {key, type} if its key is not a string. The
 * caller must fail such messages.
 */
export const DEQUEUE = queueScript(
  "dequeue",
  `
${take} ${noQueueUnless("taken > 0")}
if taken > 0 then keep_alive(owner, ARGV[5]) end
return answer
`,
  { asksItself: true, unprobed: ["deliveries", "pending", "delayedData"] },
);

/** Lua fragment that acks `id` with the receipt that ends at ARGV[i + 2]. Sets `outcome` to 1 or 0. */
const ackOne = `
local owner = holder(redis.call('HGET', deliveries, id), ARGV[i + 1], ARGV[i + 2])
local outcome = owner and redis.call('ZREM', processing, id .. '|' .. owner) or 0
if outcome == 1 then
  redis.call('HDEL', deliveries, id)
  if redis.call('HDEL', held, id) == 0 then redis.call('DEL', messages .. id) end
end
`;

/** ARGV: queue, receipts. Returns 1 (acked) or 0 (stale) for each. */
export const ACK = queueScript(
  "ack",
  `
local answer, any = {}, false
for i = 2, #ARGV, 3 do
  local id = ARGV[i]
  ${ackOne}
  any = any or outcome == 1
  answer[#answer + 1] = outcome
end
${noQueueUnless("any")}
if not any then masters_word() end
return answer
`,
  { asksItself: true, unprobed: ["deliveries", "processing"] },
);

/**
 * ARGV: queue, count, owner, lease ms, heartbeat TTL in ms ("" if none is due), receipts to ack.
 * Returns two lists: the outcome of each ack, and the deliveries in DEQUEUE's format.
 */
export const ACK_DEQUEUE = queueScript(
  "ack and dequeue",
  `
if any_delayed then redis.call('HEXISTS', delayed_data, '') end
local outcomes, any = {}, false
for i = 6, #ARGV, 3 do
  local id = ARGV[i]
  ${ackOne}
  any = any or outcome == 1
  outcomes[#outcomes + 1] = outcome
end
${take} ${noQueueUnless("any or taken > 0")}
if taken > 0 then keep_alive(owner, ARGV[5]) end
return { outcomes, answer }
`,
  { asksItself: true, unprobed: ["deliveries", "delayedData"] },
);

/**
 * Like ACK_DEQUEUE, for any ending. Each receipt is preceded by the ending's name ("untried" is a "fail" that counts no
 * attempt) and the reason of a failure, a delay in milliseconds, or "".
 * Released messages return to their old positions together.
 */
export const SETTLE_DEQUEUE = queueScript(
  "settle and dequeue",
  `
local outcomes, back, members = {}, {}, {}
for j = 6, #ARGV, 5 do
  local how, i = ARGV[j], j + 2
  local id = ARGV[i]
  if how == 'ack' then
    ${ackOne}
    outcomes[#outcomes + 1] = outcome
  else
    local r, outcome = current(id, ARGV[i + 1], ARGV[i + 2]), 0
    if r and how == 'fail' then outcome = fail(id, r, ARGV[j + 1], now_ms()) end
    if r and how == 'untried' then outcome = fail(id, r, ARGV[j + 1], now_ms(), 0) end
    if r and how == 'requeue' then outcome = retry_later(id, r, tonumber(ARGV[j + 1]) or 0) end
    if r and how == 'release' then
      outcome = postpone(id, r, tonumber(ARGV[j + 1]) or 0) or give_back(id, r, back, members)
    end
    outcomes[#outcomes + 1] = outcome
  end
end
place_back(back, members)
${take}
if taken > 0 then keep_alive(owner, ARGV[5]) end
return { outcomes, answer }
`,
);

/** ARGV: queue, "1" to count the attempt, receipts. Returns 1 (done), 0 (stale) or 2 (superseded) for each. */
export const REQUEUE = queueScript(
  "requeue",
  `
masters_word()
local answer, back, members = {}, {}, {}
for i = 3, #ARGV, 3 do
  local r = current(ARGV[i], ARGV[i + 1], ARGV[i + 2])
  answer[#answer + 1] = r and give_back(ARGV[i], r, ARGV[2] ~= '1' and back or nil, members) or 0
end
place_back(back, members)
return answer
`,
);

/** ARGV: queue, reason, receipts. Returns 1 (moved to the dead letters) or 0 (stale) for each. */
export const FAIL = queueScript(
  "fail",
  `
local answer, at, any = {}, now_ms(), false
for i = 3, #ARGV, 3 do
  local r = current(ARGV[i], ARGV[i + 1], ARGV[i + 2])
  answer[#answer + 1] = r and fail(ARGV[i], r, ARGV[2], at) or 0
  any = any or r ~= nil
end
if not any then masters_word() end
return answer
`,
);

/**
 * ARGV: queue, id, "1" to include a delivery, and optionally the reason for a dead letter. Removes the id's waiting
 * message. Returns 1, or 0 if there is none.
 */
export const CANCEL = queueScript(
  "cancel",
  `
masters_word()
local id, reason, members = ARGV[2], ARGV[4], {}
if ARGV[3] == '1' then
  -- Another program's delivery has no record that names its owner.
  for _, member in ipairs(redis.call('ZRANGE', processing, 0, -1)) do
    if string.match(member, '^[^|]*') == id then members[#members + 1] = member end
  end
end
if reason then
  local r = record(id)
  local payload, attempts = (payload_of(id)), nil
  if redis.call('ZSCORE', delayed, id) then
    payload, attempts = read_delayed(id)
  elseif redis.call('LPOS', pending, id) then
    attempts = r and not is_out(id) and r.attempts or 0
  elseif #members > 0 or is_retry(r) and is_out(id) then
    attempts = (r and r.attempts or 0) + 1
  end
  if attempts then bury(id, attempts, reason, payload, now_ms()) end
end
local retry, later, ready = drop_retry(id), drop_delayed(id), drop_pending(id)
-- drop_pending overlooks a message whose payload is missing.
if not ready and redis.call('LREM', pending, 0, id) > 0 then
  ready = true
  if not is_out(id) then redis.call('HDEL', deliveries, id) end
end
for _, member in ipairs(members) do superseded(id, member) end
return (retry or later or ready or #members > 0) and 1 or 0
`,
);

/** ARGV: queue, lease ms, heartbeat TTL in ms, receipts. Returns 1 (renewed) or 0 (stale) for each. */
export const RENEW = queueScript(
  "renew",
  `
masters_word()
local answer, at = {}, now_ms()
for i = 4, #ARGV, 3 do
  local id = ARGV[i]
  local r = current(id, ARGV[i + 1], ARGV[i + 2])
  if r then
    r.till = int(at + tonumber(ARGV[2]))
    r.length = int(tonumber(ARGV[2]))
    save(id, r)
    keep_alive(r.owner, ARGV[3])
  end
  answer[#answer + 1] = r and 1 or 0
end
return answer
`,
);

/**
 * ARGV: queue, whether to query the role, first and last index (as in ZRANGE). Returns the server's time in ms, its
 * role and the size of the processing set. Five values follow for each message in the range: id, owner, record, "1" if
 * the owner's heartbeat key exists, and score. The record is "" if it belongs to another delivery or is missing, and
 * "bare" if the member has no owner.
 */
export const SURVEY = queueScript(
  "survey",
  `
local answer = { int(now_ms()), server_role(ARGV[2]), redis.call('ZCARD', processing) }
local rows, living, at = redis.call('ZRANGE', processing, ARGV[3], ARGV[4], 'WITHSCORES'), {}, 3
for i = 1, #rows, 2 do
  local id, bar, owner = string.match(rows[i], '^([^|]*)(|?)(.*)$')
  local text = redis.call('HGET', deliveries, id)
  local r = text and parse(text)
  local alive = living[owner]
  if not alive then
    alive = tostring(redis.call('EXISTS', instances .. owner .. ':alive'))
    living[owner] = alive
  end
  answer[at + 1] = id
  answer[at + 2] = owner
  answer[at + 3] = bar == '' and 'bare' or r and r.owner == owner and owner ~= '' and text or ''
  answer[at + 4] = alive
  answer[at + 5] = rows[i + 1]
  at = at + 5
end
return answer
`,
  { readOnly: true },
);

/**
 * ARGV: queue, then for each message to reclaim: id, owner, and the record that SURVEY returned.
 * Returns 1 (pending again), 2 (superseded) or 0 (renewed, settled or seen alive since the survey) for each.
 */
export const TAKE_BACK = queueScript(
  "take-back",
  `
masters_word()
local answer, back, members = {}, {}, {}
for i = 2, #ARGV, 3 do
  local id, owner, seen = ARGV[i], ARGV[i + 1], ARGV[i + 2]
  local member, r, outcome = id .. '|' .. owner, record(id), 0
  local same
  if seen == 'bare' then
    member, seen = id, ''
    -- Leave an ownerless member alone while the same id has an owned delivery, which must be evaluated first.
    same = not (r and r.owner ~= '' and redis.call('ZSCORE', processing, id .. '|' .. r.owner))
    if same and redis.call('LPOS', pending, id) then
      same = false
      outcome = redis.call('ZREM', processing, member) * 2
    end
  elseif seen == '' then
    same = (not r or r.owner ~= owner) and
      redis.call('EXISTS', instances .. owner .. ':alive') == 0
  else
    same = redis.call('HGET', deliveries, id) == seen
  end
  if same and redis.call('ZSCORE', processing, member) then
    if seen ~= '' and has_newer(id, r) then
      outcome = 2
      superseded(id, member)
    else
      outcome = 1
      if seen == '' then
        r = { n = '0', till = '0', length = '0', order = '0', attempts = r and r.attempts or 0 }
      end
      r.owner = ''
      r.attempts = r.attempts + 1
      save(id, r)
      back[#back + 1] = id
      members[#members + 1] = member
    end
  end
  answer[#answer + 1] = outcome
end
place_back(back, members)
return answer
`,
);
