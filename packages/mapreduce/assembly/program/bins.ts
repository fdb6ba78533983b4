import { combineInto } from "./combine";
import { copyKey } from "./keys";
import { HASH, KEY, pairBytes, VALUE } from "./pairs";
import { bins, buffers, bufferBytes, STATE_BYTES, STATES } from "./regions";
import { insert, lookUp, stateOf } from "./table";

/**
 * A large table does not fit into the processor's caches, so each lookup of a rare key waits for
 * memory. Pairs are therefore buffered in bins, by the high bits of their hashes, and inserted one
 * bin at a time, while that bin's part of the table stays cached. This is radix partitioning:
 * Boncz, Manegold, Kersten, "Database Architecture Optimized for the New Bottleneck: Memory
 * Access", VLDB 1999, section 3.3.
 */

/** Offsets in a bin's state: the start and end address of its buffered pairs. */
const FROM: u32 = 16;
const TO: u32 = 20;

function bufferOf(state: u32): u32 {
  return buffers + bufferBytes * ((state - STATES) / STATE_BYTES);
}

export function clearBins(): void {
  for (let bin: u32 = 0; bin < bins; bin++) empty(STATES + STATE_BYTES * bin);
}

function empty(state: u32): void {
  const start = bufferOf(state);
  store<u32>(state, start, FROM);
  store<u32>(state, start, TO);
}

/** Buffers the pair. Returns false without buffering it if the table is full. */
export function addToBin(key: u32, length: u32, hash: u32, number: f64): bool {
  const state = stateOf(hash);
  const bytes = pairBytes(length);
  let to = load<u32>(state, TO);
  if (bytes > bufferOf(state) + bufferBytes - to) {
    if (!settleBin(state)) return false;
    if (bytes > bufferBytes) return put(key, length, hash, number);
    to = bufferOf(state);
  }
  store<u32>(to, length);
  store<u32>(to, hash, HASH);
  store<f64>(to, number, VALUE);
  copyKey(key, to + KEY, length);
  store<u32>(state, to + bytes, TO);
  return true;
}

/** Inserts all buffered pairs. Returns false if the table is full and some remain. */
export function settleBins(): bool {
  for (let bin: u32 = 0; bin < bins; bin++) {
    if (!settleBin(STATES + STATE_BYTES * bin)) return false;
  }
  return true;
}

function settleBin(state: u32): bool {
  const to = load<u32>(state, TO);
  for (let pair = load<u32>(state, FROM); pair < to;) {
    const length = load<u32>(pair);
    if (!put(pair + KEY, length, load<u32>(pair, HASH), load<f64>(pair, VALUE))) {
      store<u32>(state, pair, FROM);
      return false;
    }
    pair += pairBytes(length);
  }
  empty(state);
  return true;
}

/** Combines a pair into its entry, or creates one. Returns false if the table is full. */
export function put(key: u32, length: u32, hash: u32, number: f64): bool {
  const entry = lookUp(key, length, hash);
  if (entry != 0) {
    combineInto(entry + VALUE, number);
    return true;
  }
  const created = insert(key, length, hash, 0, u32.MAX_VALUE);
  if (created == 0) return false;
  store<f64>(created, number, VALUE);
  return true;
}
