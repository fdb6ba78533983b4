import { HASH, pairBytes } from "./pairs";
import { bins, entries, slots, STATE_BYTES, STATES } from "./regions";

/** Offsets in a bin's state: the next free address and the end of its newest block. */
const NEXT: u32 = 8;
const LIMIT: u32 = 12;
/** Each bin allocates entries in blocks, so that the entries it looks up are adjacent. */
const BLOCK_BYTES: u32 = 4096;
/** As a key length, marks a gap instead of an entry. The next word is the size of the gap. */
const UNUSED: u32 = u32.MAX_VALUE;

/** The end of the allocated blocks, which grow upward. */
let used: u32 = 0;
/** The start of the allocated values, which grow downward from the slots. */
let free: u32 = 0;

export function clearEntries(): void {
  used = entries;
  free = slots;
  for (let bin: u32 = 0; bin < bins; bin++) {
    store<u64>(STATES + STATE_BYTES * bin, 0, NEXT);
  }
}

/** Allocates a multiple of eight bytes for a value. Returns 0 if they do not fit. */
export function allocate(bytes: u32): u32 {
  if (bytes > free - used) return 0;
  free -= bytes;
  return free;
}

/** Same as `allocate`, but the memory is valid only until the next allocation. */
export function borrow(bytes: u32): u32 {
  return bytes > free - used ? 0 : free - bytes;
}

/** Allocates an entry below `limit`, leaving `room` bytes for its value. Returns 0 if full. */
export function takeEntry(state: u32, bytes: u32, room: u32, limit: u32): u32 {
  const left = min(limit, free) - used;
  if (room > left) return 0;
  const next = load<u32>(state, NEXT);
  if (bytes > load<u32>(state, LIMIT) - next) return takeMore(state, bytes, used + left - room);
  store<u32>(state, next + bytes, NEXT);
  return next;
}

/** Extends the bin's block if it is the last one in memory, and otherwise starts a new block. */
function takeMore(state: u32, bytes: u32, end: u32): u32 {
  const isLast = load<u32>(state, LIMIT) == used;
  const start = isLast ? load<u32>(state, NEXT) : used;
  if (bytes > end - start) return 0;
  if (!isLast) closeBlock(state);
  used = min(start + max(bytes, BLOCK_BYTES), end);
  store<u32>(state, start + bytes, NEXT);
  store<u32>(state, used, LIMIT);
  return start;
}

function closeBlock(state: u32): void {
  const next = load<u32>(state, NEXT);
  const unused = load<u32>(state, LIMIT) - next;
  if (unused == 0) return;
  store<u32>(next, UNUSED);
  store<u32>(next, unused, HASH);
}

/** The JavaScript callback of `forEach`. */
declare function visit(entry: u32): void;

/** Visits each entry. The entries of one bin are visited in the order of their creation. */
export function forEach(): void {
  for (let bin: u32 = 0; bin < bins; bin++) closeBlock(STATES + STATE_BYTES * bin);
  for (let at = entries; at < used;) {
    const length = load<u32>(at);
    if (length == UNUSED) {
      at += load<u32>(at, HASH);
      continue;
    }
    visit(at);
    at += pairBytes(length);
  }
}
