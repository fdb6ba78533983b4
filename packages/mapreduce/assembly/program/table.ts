import { clearEntries, takeEntry } from "./entries";
import { copyKey, isSame } from "./keys";
import { HASH, KEY, pairBytes } from "./pairs";
import { bins, binSlots, order, slots, STATE_BYTES, STATES } from "./regions";

/**
 * An open-addressing hash table. Each bin, chosen by the high bits of the hash, has its own range
 * of slots and its own blocks of entries. It uses a power of two of its slots.
 */

/** Offsets in a bin's state: the number of slots in use minus one, and the occupied slots. */
const MASK: u32 = 0;
const TAKEN: u32 = 4;
const MIN_SLOTS: u32 = 64;

/** The number of entries in all bins. */
export let count: u32 = 0;

export function stateOf(hash: u32): u32 {
  return STATES + STATE_BYTES * (((hash >>> 16) * bins) >>> 16);
}

function slotsOf(state: u32): u32 {
  return slots + 4 * binSlots * ((state - STATES) / STATE_BYTES);
}

/** Initializes the table. The memory may contain anything. */
export function beginTable(): void {
  for (let bin: u32 = 0; bin < bins; bin++) {
    store<u32>(STATES + STATE_BYTES * bin, min(MIN_SLOTS, binSlots) - 1, MASK);
  }
  clearTable();
}

/** Removes all entries. Each bin keeps its number of slots. */
export function clearTable(): void {
  for (let bin: u32 = 0; bin < bins; bin++) {
    const state = STATES + STATE_BYTES * bin;
    store<u32>(state, 0, TAKEN);
    memory.fill(slotsOf(state), 0, 4 * (load<u32>(state, MASK) + 1));
  }
  count = 0;
  clearEntries();
}

/** Returns the entry of a key, or 0. */
export function lookUp(key: u32, length: u32, hash: u32): u32 {
  const state = stateOf(hash);
  const own = slotsOf(state);
  const mask = load<u32>(state, MASK);
  let slot = hash & mask;
  let entry = load<u32>(own + 4 * slot);
  while (entry != 0) {
    const mayMatch = load<u32>(entry, HASH) == hash && load<u32>(entry) == length;
    if (mayMatch && isSame(key, entry + KEY, length)) break;
    slot = (slot + 1) & mask;
    entry = load<u32>(own + 4 * slot);
  }
  return entry;
}

/**
 * Creates the entry of a key that has none. Returns 0 if the entry and the `room` bytes that the
 * caller will allocate do not fit below `limit`.
 */
export function insert(key: u32, length: u32, hash: u32, room: u32, limit: u32): u32 {
  const state = stateOf(hash);
  const taken = load<u32>(state, TAKEN);
  // Above a load factor of 3/5, probe sequences get long.
  if (5 * taken >= 3 * (load<u32>(state, MASK) + 1) && !grow(state)) return 0;
  const entry = takeEntry(state, pairBytes(length), room, limit);
  if (entry == 0) return 0;
  store<u32>(entry, length);
  store<u32>(entry, hash, HASH);
  copyKey(key, entry + KEY, length);
  putIntoSlot(state, entry);
  store<u32>(state, taken + 1, TAKEN);
  count++;
  return entry;
}

/** Doubles the slots that a bin uses. Returns false if it has no more. */
function grow(state: u32): bool {
  const before = load<u32>(state, MASK) + 1;
  if (before >= binSlots) return false;
  const own = slotsOf(state);
  // No sort is running, so its region can hold the old slots.
  memory.copy(order, own, 4 * before);
  memory.fill(own, 0, 8 * before);
  store<u32>(state, 2 * before - 1, MASK);
  for (let slot: u32 = 0; slot < before; slot++) {
    const entry = load<u32>(order + 4 * slot);
    if (entry != 0) putIntoSlot(state, entry);
  }
  return true;
}

function putIntoSlot(state: u32, entry: u32): void {
  const own = slotsOf(state);
  const mask = load<u32>(state, MASK);
  let slot = load<u32>(entry, HASH) & mask;
  while (load<u32>(own + 4 * slot) != 0) slot = (slot + 1) & mask;
  store<u32>(own + 4 * slot, entry);
}
