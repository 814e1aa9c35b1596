/**
 * Lua functions for messages that wait for a retry. Such a message stays in the processing set, leased to the owner
 * `retry-DUE` until it is due, with DUE in Unix microseconds as its score. Programs that know no delays therefore count
 * it, and their recovery returns it when the lease ends. The attempt is counted when it returns.
 */

/** Scores from here up are due times. The score of a real delivery is in seconds. */
export const RETRY_SCORES = "1e14";

/** Whether an owner stands for a wait before a retry. */
export const isRetryOwner = (owner: string): boolean => /^retry-\d+$/.test(owner);

/** Counts the retries in a processing set by bisection, because the documented ACL does not grant ZCOUNT. */
export const COUNT_RETRIES = `
local function count_retries(key, size)
  local low, high, rank = 0, size, size - 1
  while low < high do
    local score = redis.call('ZRANGE', key, rank, rank, 'WITHSCORES')[2]
    if tonumber(score) < ${RETRY_SCORES} then low = rank + 1 else high = rank end
    rank = math.floor((low + high) / 2)
  end
  return size - low
end
`;

/** They may call the functions of `library.ts` and `delays.ts`. */
export const RETRY_LIBRARY: Readonly<Record<string, string>> = {
  count_retries: COUNT_RETRIES,
  is_retry: `
local function is_retry(r)
  return r and string.find(r.owner, '^retry%-%d+$')
end
`,
  retry_later: `
-- Like a counted give_back, but the message is due only after ms.
local function retry_later(id, r, ms)
  if ms <= 0 or has_newer(id, r) or redis.call('ZSCORE', delayed, id) or not payload_of(id) then
    return give_back(id, r)
  end
  masters_word()
  local due, member = due_after(ms), id .. '|' .. r.owner
  r.owner, r.till, r.length = 'retry-' .. int(due), int(math.ceil(due / 1000)), int(math.ceil(ms))
  keep_alive(r.owner, r.length)
  redis.call('ZADD', processing, int(due), id .. '|' .. r.owner)
  save(id, r)
  redis.call('ZREM', processing, member)
  return 1
end
`,
  postpone: `
-- Turns a delivery into a delayed message with the same attempts. Returns 1, or nil if it must be given back instead.
local function postpone(id, r, ms)
  local payload = ms > 0 and not has_newer(id, r) and not redis.call('ZSCORE', delayed, id) and payload_of(id)
  if not payload then return nil end
  masters_word()
  delay(id, payload, r.attempts, '0', due_after(ms))
  superseded(id, id .. '|' .. r.owner)
  return 1
end
`,
  drop_retry: `
-- Removes the id's retry, and keeps a newer generation. Returns whether there was a retry.
local function drop_retry(id)
  local r = record(id)
  if not (is_retry(r) and is_out(id)) then return false end
  superseded(id, id .. '|' .. r.owner)
  return true
end
`,
  release_retries: `
-- Turns due retries into delayed messages, which promote then takes in order with the others. Returns whether any
-- was due.
local function release_retries(now, count)
  local due = redis.call('ZRANGEBYSCORE', processing, '${RETRY_SCORES}', int(now), 'LIMIT', '0', promotion_limit(count))
  for _, member in ipairs(due) do
    local id, owner, time = string.match(member, '^([^|]*)|(retry%-(%d+))$')
    local r = id and record(id)
    if r and r.owner == owner then
      if not has_newer(id, r) then delay(id, payload_of(id) or '', r.attempts + 1, '0', tonumber(time)) end
      superseded(id, member)
    elseif id then
      redis.call('ZREM', processing, member)
    end
  end
  return #due > 0
end
`,
};
