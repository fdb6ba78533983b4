import { createHash } from "node:crypto";

/** A Lua script, by its text and by the SHA-1 that the server knows it by. */
export interface Script {
  readonly text: string;
  readonly sha: string;
}

/**
 * The names of all keys, which begin with `base`: a hash tag, so that all are in one slot of a cluster.
 * A script touches none but those that it is given. So while the slot moves, the servers see when they
 * do not have all of them, and refuse (`TRYAGAIN`), where a script would else take the missing half for
 * locks that are free.
 *
 * - `:deadlines`: sessions by when they end, in milliseconds of the server's clock; 0: ended for good.
 * - `:session:<id>`: its ttl. Expires with the session: stores of earlier versions go by that.
 * - `:places:<session>`, `:refused:<session>`: its places in queues, and those it may not take.
 * - `:order:<queue>`: the contenders' refs (`<token>:<x or s>:<id>`), by token.
 * - `:entries:<queue>`: by id, the ref, a line break, the metadata.
 * - `:writers:<queue>`: which of them are exclusive, up to the token that `seen` has, negated.
 * - `:token`: the last token.
 */
export class RedisKeys {
  readonly #base: string;

  constructor(base: string) {
    this.#base = base;
  }

  ofSession(id: string): string[] {
    return [`${this.#base}:deadlines`, `${this.#base}:session:${id}`, ...this.#placesOf(id)];
  }

  ofQueue(queue: string): string[] {
    const names = [`order:${queue}`, `entries:${queue}`, `writers:${queue}`];
    return [`${this.#base}:deadlines`, ...names.map((name) => `${this.#base}:${name}`)];
  }

  ofPlace(queue: string, sessionId: string): string[] {
    return [...this.ofQueue(queue), ...this.#placesOf(sessionId), `${this.#base}:token`];
  }

  ofRecord(queue: string): string {
    return `${this.#base}:record:${queue}`;
  }

  #placesOf(sessionId: string): string[] {
    return [`${this.#base}:places:${sessionId}`, `${this.#base}:refused:${sessionId}`];
  }
}

const SESSIONS = `
local deadlines = KEYS[1]
local base = string.match(deadlines, '^(.*):deadlines$')
local time = redis.call('TIME')
local nowMicros = time[1] * 1000000 + time[2]
local now = nowMicros / 1000

local function leftOf(session)
  return tonumber(redis.call('ZSCORE', deadlines, session) or '0') - now
end
`;

/**
 * Whose session is over is taken out by the first script that comes across it, and the session is marked:
 * it stays over, also when the clock is set back.
 */
const QUEUE = `${SESSIONS}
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
  redis.call('PUBLISH', base .. ':gone:' .. ref, '')
end

local function lives(ref)
  local session = sessionOf(idOf(ref))
  if leftOf(session) > 0 then return true end
  redis.call('ZADD', deadlines, 'XX', 0, session)
  remove(ref)
  return false
end

local CHUNK = 16
local function nearest(key, token, limit, isThere)
  local found, above = {}, token
  while #found < limit do
    local chunk = redis.call('ZREVRANGEBYSCORE', key, '(' .. above, '0', 'LIMIT', 0, CHUNK)
    if #chunk == 0 then break end
    for _, ref in ipairs(chunk) do
      above = tokenOf(ref)
      if #found < limit and isThere(ref) then found[#found + 1] = ref end
    end
  end
  return found
end

-- Each contender is looked at once, so that a thousand readers do not pass each other a thousand times.
local function findWriters()
  local seen = -(redis.call('ZSCORE', writers, 'seen') or 0)
  while true do
    local chunk = redis.call('ZRANGEBYSCORE', order, string.format('(%.0f', seen), '+inf', 'LIMIT', 0, CHUNK)
    if #chunk == 0 then break end
    for _, ref in ipairs(chunk) do
      seen = tonumber(tokenOf(ref))
      if string.match(ref, '^%d+:x') then redis.call('ZADD', writers, seen, ref) end
    end
  end
  redis.call('ZADD', writers, string.format('%.0f', -seen), 'seen')
  redis.call('PEXPIRE', writers, 60000)
end

local function withThoseAhead(ref, roles, limit)
  local ahead = {}
  if limit > 0 and roles == 'any' then
    ahead = nearest(order, tokenOf(ref), limit, lives)
  elseif limit > 0 then
    findWriters()
    ahead = nearest(writers, tokenOf(ref), limit, function(writer)
      if redis.call('ZSCORE', order, writer) and lives(writer) then return true end
      redis.call('ZREM', writers, writer)
      return false
    end)
  end
  table.insert(ahead, 1, ref)
  return ahead
end
`;

function script(prelude: string, body: string): Script {
  const text = `${prelude}${body}`;
  return { text, sha: createHash("sha1").update(text).digest("hex") };
}

/** Each session that is opened has at most so many collected that have ended. */
const COLLECTED_AT_ONCE = 16;

/**
 * Answers by which policy the server may remove keys of living sessions to free memory, or `none`, and
 * with sessions that have ended and left something behind. Who may not ask for its settings is not told.
 */
export const OPEN_SESSION: Script = script(
  SESSIONS,
  `
local session, ttl = ARGV[1], ARGV[2]
local eviction = 'none'
local memory = redis.pcall('INFO', 'memory')
if type(memory) == 'string' then
  local policy = string.match(memory, 'maxmemory_policy:([%w-]+)')
  if policy ~= 'noeviction' and not string.match(memory, 'maxmemory:0%s') then
    eviction = tostring(policy)
  end
end
local answer = redis.call('ZRANGEBYSCORE', deadlines, '-inf', now, 'LIMIT', 0, ${COLLECTED_AT_ONCE})
redis.call('SET', KEYS[2], ttl, 'PX', ttl)
redis.call('ZADD', deadlines, now + ttl, session)
table.insert(answer, 1, eviction)
return answer
`,
);

/** The ttl again, or -1. */
export const KEEP_ALIVE: Script = script(
  SESSIONS,
  `
local session = ARGV[1]
local ttl = redis.call('GET', KEYS[2])
if not ttl or leftOf(session) <= 0 then
  redis.call('ZADD', deadlines, 'XX', 0, session)
  return -1
end
redis.call('PEXPIRE', KEYS[2], ttl)
redis.call('ZADD', deadlines, now + ttl, session)
return tonumber(ttl)
`,
);

/** Places that an ended session is told to leave at once. */
const PLACES_AT_ONCE = 1_000;

/**
 * Ends a session for good and answers with places (`<id>`, a line break, `<queue>`) that it has yet; once
 * it has none, nothing is left of it.
 */
export const END_SESSION: Script = script(
  SESSIONS,
  `
local session = ARGV[1]
local places = redis.call('SRANDMEMBER', KEYS[3], ${PLACES_AT_ONCE})
redis.call('DEL', KEYS[2])
if #places > 0 then
  redis.call('ZADD', deadlines, 0, session)
else
  redis.call('DEL', KEYS[4])
  redis.call('ZREM', deadlines, session)
end
return places
`,
);

/**
 * The ref and those ahead, or nothing: refused. A token is the server's time in microseconds, but
 * always above the last one: so that what a failover lost is made up for by the time that it took.
 */
export const JOIN: Script = script(
  QUEUE,
  `
local places, refused, lastToken = KEYS[5], KEYS[6], KEYS[7]
local queue, id, role, metadata = ARGV[1], ARGV[2], ARGV[3], ARGV[4]
local place = id .. '\\n' .. queue
if leftOf(sessionOf(id)) <= 0 then return {} end
if redis.call('SISMEMBER', refused, place) == 1 then return {} end
local ref = refOf(id)
if not ref then
  local last = tonumber(redis.call('GET', lastToken) or '0')
  local token = string.format('%.0f', math.max(last + 1, nowMicros))
  redis.call('SET', lastToken, token)
  ref = token .. ':' .. role .. ':' .. id
  local isFirst = redis.call('ZADD', order, token, ref) == redis.call('ZCARD', order)
  redis.call('HSET', entries, id, ref .. '\\n' .. metadata)
  redis.call('SADD', places, place)
  -- Last: who may not publish is refused here, and what was written can be taken out again.
  if isFirst then redis.call('PUBLISH', base .. ':joined:' .. queue, '') end
end
return withThoseAhead(ref, ARGV[5], tonumber(ARGV[6]))
`,
);

/** The ref and those ahead, or nothing: gone. */
export const STANDING: Script = script(
  QUEUE,
  `
local ref = refOf(ARGV[1])
if not ref or not lives(ref) then return {} end
return withThoseAhead(ref, ARGV[2], tonumber(ARGV[3]))
`,
);

export const LEAVE: Script = script(
  QUEUE,
  `
local places, refused = KEYS[5], KEYS[6]
local queue, id, token = ARGV[1], ARGV[2], ARGV[3]
local place = id .. '\\n' .. queue
local ref = refOf(id)
if ref and token ~= '' and token ~= tokenOf(ref) then return 'ok' end
if token == '' and leftOf(sessionOf(id)) > 0 then redis.call('SADD', refused, place) end
redis.call('SREM', places, place)
if ref then remove(ref) end
return 'ok'
`,
);

/** The first entries. */
export const CONTENDERS: Script = script(
  QUEUE,
  `
local limit = tonumber(ARGV[1])
local found, below = {}, '0'
while #found < limit do
  local chunk = redis.call('ZRANGEBYSCORE', order, '(' .. below, '+inf', 'LIMIT', 0, CHUNK)
  if #chunk == 0 then break end
  for _, ref in ipairs(chunk) do
    below = tokenOf(ref)
    if #found < limit and lives(ref) then
      found[#found + 1] = redis.call('HGET', entries, idOf(ref))
    end
  end
end
return found
`,
);

/** The milliseconds that the contender's session has left, or -1: gone. */
export const TIME_LEFT: Script = script(
  QUEUE,
  `
local ref = ARGV[1]
if not redis.call('ZSCORE', order, ref) or not lives(ref) then return -1 end
return math.ceil(leftOf(sessionOf(idOf(ref))))
`,
);

export const READ_RECORD: Script = script("", `return redis.call('GET', KEYS[1])`);

export const WRITE_RECORD: Script = script(
  QUEUE,
  `
local ref = refOf(ARGV[1])
if not ref or tokenOf(ref) ~= ARGV[2] or not lives(ref) then return 0 end
redis.call('SET', KEYS[5], ARGV[3])
return 1
`,
);
