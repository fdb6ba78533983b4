/**
 * The Lua scripts of the Redis store. Each runs atomically on the server. All of them tolerate
 * being run twice, because ioredis resends unanswered commands after a reconnect.
 *
 * A contender is identified by its ref, `<token>:<x or s>:<id>`, where the letter is its role and
 * the id starts with the id of its session. A place is `<id>\n<queue>`.
 *
 * Channel names are derived from a key, so they include any `keyPrefix` that the client has added.
 */
import { createHash } from "node:crypto";

/** A Lua script and the SHA-1 under which the server caches it. */
export interface Script {
  readonly source: string;
  readonly sha: string;
}

/** The most expired sessions that are cleaned up each time a session is opened. */
const MAX_EXPIRED_SESSIONS = 16;
/** The most places that one call of `END_SESSION` returns. */
const MAX_PLACES_PER_CALL = 1_000;
/** The number of refs that a script reads from a sorted set with one command. */
const SCAN_BATCH = 16;
/** The most refs that `POLL` returns per watched contender. Those beyond are polled one by one. */
const MAX_POLL_SPREAD = 4;
/** The indexes of writers and of permits are caches. They expire when unused for this long. */
const INDEX_TTL_MS = 60_000;

/** Reads the server's clock. `now` and all deadlines are in milliseconds since the epoch. */
const CLOCK = `
local deadlines = KEYS[1]
local time = redis.call('TIME')
local nowMicros = time[1] * 1000000 + time[2]
local now = nowMicros / 1000
`;

const SESSION_FUNCTIONS = `
local function remainingMs(session)
  return tonumber(redis.call('ZSCORE', deadlines, session) or '0') - now
end
`;

const CHANNEL_PREFIX = `string.sub(KEYS[1], 1, -${"deadlines".length + 1})`;

/**
 * Functions for scripts whose keys start with `RedisKeys.forQueue`.
 *
 * Redis does not remove the contenders of an expired session. The first script that encounters one
 * removes it in `isAlive`, and sets the session's deadline to 0 so that the session stays expired
 * even if the clock is set back.
 */
const QUEUE_FUNCTIONS = `${SESSION_FUNCTIONS}
local order, entries, writers = KEYS[2], KEYS[3], KEYS[4]
local function tokenOf(ref) return string.match(ref, '^%d+') end
local function idOf(ref) return string.match(ref, '^%d+:%a:(.*)$') end
local function sessionOf(id) return string.match(id, '^[^.]*') end

local function refOf(id)
  local entry = redis.call('HGET', entries, id)
  return entry and string.match(entry, '^[^\\n]*')
end

local function remove(ref)
  redis.call('ZREM', order, ref)
  redis.call('HDEL', entries, idOf(ref))
  redis.call('PUBLISH', ${CHANNEL_PREFIX} .. 'gone:' .. ref, '')
end

local function isAlive(ref)
  local session = sessionOf(idOf(ref))
  if remainingMs(session) > 0 then return true end
  redis.call('ZADD', deadlines, 'XX', 0, session)
  remove(ref)
  return false
end
`;

/**
 * Defines `standingOf`, which returns a ref followed by the nearest contenders that block it.
 *
 * A reader is blocked only by writers. `indexWriters` copies them to their own sorted set, and
 * records the last token that it scanned, so each contender is scanned once, instead of once for
 * every reader behind it. That token is the score of the member `seen`, negated so that it lies
 * outside every range of tokens.
 */
const STANDING_FUNCTIONS = `${QUEUE_FUNCTIONS}
local function nearest(key, token, limit, isPresent)
  local found, before = {}, token
  while #found < limit do
    local batch = redis.call('ZREVRANGEBYSCORE', key, '(' .. before, '0', 'LIMIT', 0, ${SCAN_BATCH})
    if #batch == 0 then break end
    for _, ref in ipairs(batch) do
      before = tokenOf(ref)
      if #found < limit and isPresent(ref) then found[#found + 1] = ref end
    end
  end
  return found
end

local function indexWriters()
  local seen = -(redis.call('ZSCORE', writers, 'seen') or 0)
  while true do
    local after = string.format('(%.0f', seen)
    local batch = redis.call('ZRANGEBYSCORE', order, after, '+inf', 'LIMIT', 0, ${SCAN_BATCH})
    if #batch == 0 then break end
    for _, ref in ipairs(batch) do
      seen = tonumber(tokenOf(ref))
      if string.match(ref, '^%d+:x') then redis.call('ZADD', writers, seen, ref) end
    end
  end
  redis.call('ZADD', writers, string.format('%.0f', -seen), 'seen')
  redis.call('PEXPIRE', writers, ${INDEX_TTL_MS})
end

local function standingOf(ref, roles, limit)
  local ahead = {}
  if limit > 0 and roles == 'any' then
    ahead = nearest(order, tokenOf(ref), limit, isAlive)
  elseif limit > 0 then
    indexWriters()
    ahead = nearest(writers, tokenOf(ref), limit, function(writer)
      if redis.call('ZSCORE', order, writer) and isAlive(writer) then return true end
      redis.call('ZREM', writers, writer)
      return false
    end)
  end
  table.insert(ahead, 1, ref)
  return ahead
end
`;

/**
 * Defines `liveRange`, which returns up to `limit` live refs from a score on, backwards if `isBack`.
 * The number of commands does not depend on `limit`: a session is looked up only if it is listed as
 * expired, or is the oldest contender's. If that one is dead, the set of deadlines may have been
 * evicted and lists nothing, so every session is looked up.
 */
const RANGE_FUNCTIONS = `
local function liveRange(from, limit, isBack)
  local command = isBack and 'ZREVRANGEBYSCORE' or 'ZRANGEBYSCORE'
  local refs = redis.call(command, order, from, isBack and '0' or '+inf', 'LIMIT', '0', limit)
  if #refs == 0 then return refs end
  local oldest = isBack and #refs or 1
  local expired, isIntact = {}, isAlive(refs[oldest])
  for _, session in ipairs(redis.call('ZRANGEBYSCORE', deadlines, '-inf', now)) do
    expired[session] = true
  end
  if isIntact and not next(expired) then return refs end
  for at, ref in ipairs(refs) do
    local isSuspect = not isIntact or expired[sessionOf(idOf(ref))]
    if at ~= oldest and isSuspect and not isAlive(ref) then isIntact = false end
  end
  if isIntact then return refs end
  return liveRange(from, limit, isBack)
end
`;

/**
 * Defines `holdersOf`, which returns the refs of a semaphore's holders in order, and the permits of
 * the holders and the first waiter. The number of commands does not depend on the holders.
 *
 * The index, which replaces `writers` in `KEYS`, saves reading each contender's metadata again. It
 * has the contenders with several permits, scored by their permits, and a member `seen` like that
 * of the writers, which sorts first. A scanned contender that is not in it has one permit.
 */
const PERMIT_FUNCTIONS = `${RANGE_FUNCTIONS}
local index = KEYS[4]
local function permitsOf(metadata)
  return tonumber(string.match(metadata, '^quorate%-permits=([1-9]%d?%d?%d?);') or 1)
end

local function indexPermits(refs)
  local stored, permits = redis.call('ZRANGEBYSCORE', index, '-inf', '+inf', 'WITHSCORES'), {}
  local seen, last = -(stored[2] or 0), tokenOf(refs[#refs])
  if #stored > 2 then
    local present = {}
    for _, ref in ipairs(refs) do present[ref] = true end
    for at = 3, #stored, 2 do
      local ref = stored[at]
      if present[ref] then permits[ref] = tonumber(stored[at + 1])
      elseif tonumber(tokenOf(ref)) < tonumber(last) then redis.call('ZREM', index, ref) end
    end
  end
  local added = { '-' .. last, 'seen' }
  for at = #refs, 1, -1 do
    local ref = refs[at]
    if tonumber(tokenOf(ref)) <= seen then break end
    permits[ref] = permitsOf(string.sub(redis.call('HGET', entries, idOf(ref)) or '', #ref + 2))
    if permits[ref] > 1 then
      added[#added + 1] = permits[ref]
      added[#added + 1] = ref
    end
  end
  if tonumber(last) > seen then redis.call('ZADD', index, unpack(added)) end
  redis.call('PEXPIRE', index, ${INDEX_TTL_MS})
  return permits
end

local function holdersOf(total)
  local refs, taken = liveRange('0', total), 0
  local permits = #refs > 0 and indexPermits(refs)
  for at = 1, #refs do
    taken = taken + (permits[refs[at]] or 1)
    if taken > total then return table.concat(refs, ' ', 1, at - 1), taken end
  end
  return table.concat(refs, ' '), taken
end
`;

function script(source: string): Script {
  return { source, sha: createHash("sha1").update(source).digest("hex") };
}

/** Identifies consecutive refs in constant space: by the first one, their number and their SHA-1. */
export function describeRun(refs: readonly string[]): string[] {
  return [refs[0] ?? "", `${refs.length}`, createHash("sha1").update(refs.join(" ")).digest("hex")];
}

/** Returns the prefix of all channels. Only the server sees the client's `keyPrefix` applied. */
export const READ_CHANNEL_PREFIX: Script = script(`return ${CHANNEL_PREFIX}`);

/**
 * Reads the eviction policy: `noeviction` if there is no memory limit, and `unknown` if `INFO` is not
 * allowed. With `reject` as the last argument, the script returns only an `allkeys-*` policy.
 */
const CHECK_POLICY = `
local policy = 'unknown'
local memory = redis.pcall('INFO', 'memory')
if type(memory) == 'string' then
  policy = string.match(memory, 'maxmemory_policy:([%w-]+)') or policy
  if string.match(memory, '%smaxmemory:0%s') then policy = 'noeviction' end
end
if ARGV[#ARGV] == 'reject' and string.match(policy, '^allkeys%-') then return { policy } end`;

/** Returns the eviction policy, followed by expired sessions that need cleaning up. */
export const OPEN_SESSION: Script = script(`${CLOCK}${CHECK_POLICY}
local session, ttl = ARGV[1], ARGV[2]
local reply = redis.call('ZRANGEBYSCORE', deadlines, '-inf', now, 'LIMIT', 0, ${MAX_EXPIRED_SESSIONS})
redis.call('SET', KEYS[2], ttl, 'PX', ttl)
redis.call('ZADD', deadlines, now + ttl, session)
table.insert(reply, 1, policy)
return reply
`);

/**
 * Renews a session. Returns the eviction policy and, unless it has expired, its TTL and its places.
 *
 * A `volatile-*` policy can evict the key with the TTL. The session then cannot be renewed, but its
 * deadline stays, because the holder relies on it until this reply arrives.
 */
export const KEEP_ALIVE: Script = script(`${CLOCK}${SESSION_FUNCTIONS}${CHECK_POLICY}
local session = ARGV[1]
if remainingMs(session) <= 0 then
  redis.call('ZADD', deadlines, 'XX', 0, session)
  return { policy }
end
local ttl = redis.call('GET', KEYS[2])
if not ttl then return { policy } end
redis.call('PEXPIRE', KEYS[2], ttl)
redis.call('ZADD', deadlines, now + ttl, session)
local reply = redis.call('SMEMBERS', KEYS[3])
table.insert(reply, 1, ttl)
table.insert(reply, 1, policy)
return reply
`);

/**
 * Expires a session permanently and returns places that it still occupies. Once there are none, it
 * deletes the session's remaining keys. A timeout of 0 deletes a key, so no ACL has to allow `DEL`.
 */
export const END_SESSION: Script = script(`
local deadlines, places, refused, session = KEYS[1], KEYS[3], KEYS[4], ARGV[1]
local occupied = redis.call('SRANDMEMBER', places, ${MAX_PLACES_PER_CALL})
redis.call('PEXPIRE', KEYS[2], 0)
if #occupied > 0 then
  redis.call('ZADD', deadlines, 0, session)
else
  redis.call('PEXPIRE', refused, 0)
  redis.call('ZREM', deadlines, session)
end
return occupied
`);

/**
 * The branch of `JOIN` for exclusive contenders of one session and queue, each of which asks only
 * for its predecessor. `ARGV` continues with the queue, the total of permits, and the ID and metadata
 * of each. Returns one reply for each, and then a semaphore's holders if they may include a new one.
 */
const JOIN_BURST = `${STANDING_FUNCTIONS}
local queue, total, count = ARGV[2], tonumber(ARGV[3]), (#ARGV - 3) / 2
local replies, repeated, scored, taken = {}, {}, {}, {}
for at = 1, count do replies[at] = {} end
if remainingMs(sessionOf(ARGV[4])) <= 0 then return replies end

local base = math.max(nowMicros - 1, tonumber(call('GET', lastToken) or '0'))
call('SET', lastToken, string.format('%.0f', base + count))
local previous = nearest(order, '+inf', 1, isAlive)[1]
local wasEmpty, mayBeRefused = not previous, call('SRANDMEMBER', refused)
for at = 1, count do
  local id = ARGV[2 * at + 2]
  local place = id .. '\\n' .. queue
  if not mayBeRefused or call('SISMEMBER', refused, place) == 0 then
    local token = string.format('%.0f', base + at)
    local ref = token .. ':x:' .. id
    if call('HSETNX', entries, id, ref .. '\\n' .. ARGV[2 * at + 3]) == 1 then
      scored[#scored + 1] = token
      scored[#scored + 1] = ref
      taken[#taken + 1] = place
      replies[at], previous = { ref, previous }, ref
    else
      repeated[#repeated + 1] = at
    end
  end
end
if #taken > 0 then
  call('ZADD', order, unpack(scored))
  call('SADD', places, unpack(taken))
  if wasEmpty then call('PUBLISH', ${CHANNEL_PREFIX} .. 'joined:' .. queue, '') end
end
for _, at in ipairs(repeated) do replies[at] = standingOf(refOf(ARGV[2 * at + 2]), 'any', 1) end
if total == 1 or (wasEmpty and count == 1) or call('ZCARD', order) - count >= total then
  return replies
end
${PERMIT_FUNCTIONS}
local holders = holdersOf(total)
if string.find(holders, replies[1][1] or '', 1, true) then replies[count + 1] = holders end
return replies
`;

/**
 * The branch of `JOIN` for `joinIfFree` and `joinAll`. `ARGV` continues with the role, the metadata,
 * the total of permits and the places. Returns `busy`, or a semaphore's holders followed by the
 * tokens, or nothing if the join is refused.
 */
const JOIN_IF_FREE = `${STANDING_FUNCTIONS}
local role, metadata, total, count = ARGV[2], ARGV[3], tonumber(ARGV[4]), #ARGV - 4
local function turnTo(at)
  local first = at == 1 and 2 or 2 * at + 4
  order, entries = KEYS[first], KEYS[first + 1]
  local place = ARGV[at + 4]
  local split = string.find(place, '\\n', 1, true)
  return string.sub(place, 1, split - 1), string.sub(place, split + 1)
end
if remainingMs(sessionOf(turnTo(1))) <= 0 then return {} end
for at = 1, call('SRANDMEMBER', refused) and count or 0 do
  if call('SISMEMBER', refused, ARGV[at + 4]) == 1 then return {} end
end

local holders, isBusy = '', false
for at = 1, count do
  local id = turnTo(at)
  if call('ZCARD', order) > 0 then
    local own = refOf(id)
    if total > 1 then
      ${PERMIT_FUNCTIONS}
      local taken
      holders, taken = holdersOf(total)
      isBusy = not own and taken + permitsOf(metadata) > total
    else
      local roles = role == 's' and 'exclusive' or 'any'
      isBusy = #standingOf(own or '${Number.MAX_SAFE_INTEGER}', roles, 1) > 1
    end
    if isBusy then break end
  end
end
if isBusy and ARGV[1] == 'try' then return { 'busy' } end
if isBusy then count = 1 end

local base = math.max(nowMicros - 1, tonumber(call('GET', lastToken) or '0'))
call('SET', lastToken, string.format('%.0f', base + count))
call('SADD', places, unpack(ARGV, 5, 4 + count))
local tokens, channel = {}, ${CHANNEL_PREFIX} .. 'joined:'
for at = 1, count do
  local id, queue = turnTo(at)
  tokens[at] = string.format('%.0f', base + at)
  local ref = tokens[at] .. ':' .. role .. ':' .. id
  if call('HSETNX', entries, id, ref .. '\\n' .. metadata) == 1 then
    call('ZADD', order, tokens[at], ref)
    call('PUBLISH', channel .. queue, '')
  else
    tokens[at] = tokenOf(refOf(id))
  end
end
return isBusy and { 'busy' } or { holders, table.concat(tokens, ' ') }
`;

/**
 * Appends a contender to a queue. Returns its ref followed by the contenders that block it, or an
 * empty array if the join is refused.
 *
 * The token is the server's time in microseconds, or the last token plus one if that is larger.
 * Tokens therefore keep increasing after a failover that lost the last one.
 *
 * `ARGV[1]` selects a branch. As a script of its own, a branch could be missing from the server's
 * cache, and later joins would overtake it while it is sent again.
 *
 * This is the hot path. Lua creates a script's functions on every call, so a join to an empty queue
 * returns before they are defined. PUBLISH comes last, so that a user who lacks the permission
 * leaves a complete entry, which LEAVE can remove.
 */
export const JOIN: Script = script(`${CLOCK}
local call = redis.call
local places, refused, lastToken = KEYS[5], KEYS[6], KEYS[7]
if ARGV[1] == 'burst' then ${JOIN_BURST} end
if ARGV[1] == 'try' or ARGV[1] == 'all' then ${JOIN_IF_FREE} end
local role, queue, id = ARGV[1], ARGV[2], ARGV[3]
local place = id .. '\\n' .. queue
local deadline = call('ZSCORE', deadlines, string.match(id, '^[^.]*'))
if not deadline or tonumber(deadline) <= now then return {} end
if call('SISMEMBER', refused, place) == 1 then return {} end

local token = time[1] .. string.sub('00000' .. time[2], -6)
local last = tonumber(call('SET', lastToken, token, 'GET') or '0')
if last >= nowMicros then
  token = string.format('%.0f', last + 1)
  call('SET', lastToken, token)
end
local ref = token .. ':' .. role .. ':' .. id
local isNew = call('HSETNX', KEYS[3], id, ref .. '\\n' .. ARGV[4]) == 1
if isNew then
  call('ZADD', KEYS[2], token, ref)
  call('SADD', places, place)
  if call('ZCARD', KEYS[2]) == 1 then
    call('PUBLISH', ${CHANNEL_PREFIX} .. 'joined:' .. queue, '')
    return { ref }
  end
end
${STANDING_FUNCTIONS}
return standingOf(isNew and ref or refOf(id), ARGV[5], tonumber(ARGV[6]))
`);

/** Returns a contender's ref followed by those that block it, or an empty array if it is gone. */
export const STANDING: Script = script(`${CLOCK}${STANDING_FUNCTIONS}
local ref = refOf(ARGV[1])
if not ref or not isAlive(ref) then return {} end
local roles, limit = ARGV[2], tonumber(ARGV[3])
if roles ~= 'any' or limit <= 1 then return standingOf(ref, roles, limit) end
${RANGE_FUNCTIONS}
return liveRange(tokenOf(ref), limit + 1, true)
`);

/**
 * For each place and token in `ARGV`, removes the contender if it has that token. With an empty
 * token, removes any contender there and refuses later joins of that place. PUBLISH comes last, so
 * that a user who lacks the permission still removes them all.
 */
export const LEAVE: Script = script(`
local call = redis.call
local places, refused, left, gone = KEYS[2], KEYS[3], {}, {}
for at = 1, #ARGV, 2 do
  local place, token, order, entries = ARGV[at], ARGV[at + 1], KEYS[at + 3], KEYS[at + 4]
  local id = string.sub(place, 1, string.find(place, '\\n', 1, true) - 1)
  local ref, isOwn = token .. ':x:' .. id, true
  if call('ZREM', order, ref) == 0 then
    ref = string.match(call('HGET', entries, id) or '', '^[^\\n]+')
    isOwn = not ref or token == '' or token == string.match(ref, '^%d+')
    if ref and isOwn then call('ZREM', order, ref) end
  end
  if isOwn then left[#left + 1] = place end
  if ref and isOwn then
    call('HDEL', entries, id)
    gone[#gone + 1] = ref
  end
  if token == '' then
    ${CLOCK}${SESSION_FUNCTIONS}
    if remainingMs(string.match(id, '^[^.]*')) > 0 then call('SADD', refused, place) end
  end
end
if #left > 0 then call('SREM', places, unpack(left)) end
local channel = ${CHANNEL_PREFIX} .. 'gone:'
for _, ref in ipairs(gone) do call('PUBLISH', channel .. ref, '') end
return #gone
`);

/** Returns the first entries of a queue, each as `<ref>\n<metadata>`. */
export const CONTENDERS: Script = script(`${CLOCK}${QUEUE_FUNCTIONS}
local limit = tonumber(ARGV[1])
local found, after, liveSession = {}, '0', nil
while #found < limit do
  local batch = redis.call('ZRANGEBYSCORE', order, '(' .. after, '+inf', 'LIMIT', 0, limit - #found)
  if #batch == 0 then break end
  after = tokenOf(batch[#batch])
  for _, ref in ipairs(batch) do
    local id, session = string.match(ref, '^%d+:%a:(([^.]*).*)$')
    if session == liveSession or isAlive(ref) then
      liveSession = session
      found[#found + 1] = redis.call('HGET', entries, id)
    end
  end
end
return found
`);

/**
 * Returns the first contenders of a semaphore, each as `<permits>\n<ref>`, separated by spaces.
 * `ARGV` has the limit, and `describeRun` of a run that the caller knows. If
 * the queue has exactly that run, `known` takes its place in the reply.
 */
export const PERMIT_FRONT: Script = script(`${CLOCK}${QUEUE_FUNCTIONS}${PERMIT_FUNCTIONS}
local refs, first, count, digest = liveRange('0', ARGV[1]), ARGV[2], ARGV[3], ARGV[4]
local permits = #refs > 0 and indexPermits(refs)
local found, at = {}, 1
while at <= #refs do
  local ref, last = refs[at], at + count - 1
  if ref == first and last <= #refs and redis.sha1hex(table.concat(refs, ' ', at, last)) == digest then
    found[#found + 1], at = 'known', last + 1
  else
    found[#found + 1], at = (permits[ref] or '1') .. '\\n' .. ref, at + 1
  end
end
return table.concat(found, ' ')
`);

/**
 * Polls a run of contenders. `ARGV` has its `describeRun` and the poll interval.
 * Returns the milliseconds until the next poll, which is earlier if a session may expire, followed
 * by the actual refs if they differ. The index of permits is retained for as long as a caller waits.
 */
export const POLL: Script = script(`${CLOCK}${QUEUE_FUNCTIONS}${RANGE_FUNCTIONS}
local from, count, due, expiring = tokenOf(ARGV[1]), ARGV[2], now + ARGV[4], {}
local refs = liveRange(from, count)
local differs = redis.sha1hex(table.concat(refs, ' ')) ~= ARGV[3]
if differs then refs = liveRange(from, count * ${MAX_POLL_SPREAD}) end
local scored = redis.call('ZRANGEBYSCORE', deadlines, now, due, 'WITHSCORES')
for at = 1, #scored, 2 do expiring[scored[at]] = scored[at + 1] + 1 end
for at = 1, #scored > 0 and #refs or 0 do
  due = math.min(due, expiring[sessionOf(idOf(refs[at]))] or due)
end
redis.call('PEXPIRE', KEYS[4], ${INDEX_TTL_MS})
return { math.ceil(math.min(due - now, ${Number.MAX_SAFE_INTEGER})), differs and table.concat(refs, ' ') or nil }
`);

/** Returns the milliseconds until a contender's session expires, or -1 if the contender is gone. */
export const TIME_LEFT: Script = script(`${CLOCK}${QUEUE_FUNCTIONS}
local ref = ARGV[1]
if not redis.call('ZSCORE', order, ref) or not isAlive(ref) then return -1 end
return math.ceil(remainingMs(sessionOf(idOf(ref))))
`);

/** Returns a queue's record, or nil. */
export const READ_RECORD: Script = script(`return redis.call('GET', KEYS[1])`);

/** Writes a queue's record and returns 1, or returns 0 if the contender is gone. */
export const WRITE_RECORD: Script = script(`${CLOCK}${QUEUE_FUNCTIONS}
local ref = refOf(ARGV[1])
if not ref or tokenOf(ref) ~= ARGV[2] or not isAlive(ref) then return 0 end
redis.call('SET', KEYS[5], ARGV[3])
return 1
`);
