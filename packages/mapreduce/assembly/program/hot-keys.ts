import { put } from "./bins";
import { combineInto } from "./combine";
import { copyKey, isSame } from "./keys";
import { hot, hotPlaces, PLACE_BYTES } from "./regions";

/**
 * A direct-mapped table for the first keys seen, small enough to stay in the fastest caches.
 * Frequent keys tend to appear early. A key whose place is occupied goes to the bins.
 */

/** Offsets in a place, after the key: its hash, its length plus one, and its value. */
const HASH: u32 = 16;
const LENGTH: u32 = 20;
const NUMBER: u32 = 24;
export const MAX_HOT_BYTES: u32 = 16;

export function clearHotKeys(): void {
  memory.fill(hot, 0, PLACE_BYTES * hotPlaces);
}

/** Combines the pair if its key is present or its place is free. Requires a short key. */
export function combineHot(key: u32, length: u32, hash: u32, number: f64): bool {
  const place = hot + PLACE_BYTES * (hash & (hotPlaces - 1));
  const found = load<u32>(place, LENGTH);
  if (found == length + 1 && isSame(key, place, length)) {
    combineInto(place + NUMBER, number);
    return true;
  }
  if (found != 0) return false;
  copyKey(key, place, length);
  store<u32>(place, hash, HASH);
  store<u32>(place, length + 1, LENGTH);
  store<f64>(place, number, NUMBER);
  return true;
}

/** Moves the hot keys to the main table. Returns false if that is full and some remain. */
export function settleHotKeys(): bool {
  for (let place = hot; place < hot + PLACE_BYTES * hotPlaces; place += PLACE_BYTES) {
    const found = load<u32>(place, LENGTH);
    if (found == 0) continue;
    if (!put(place, found - 1, load<u32>(place, HASH), load<f64>(place, NUMBER))) return false;
    store<u32>(place, 0, LENGTH);
  }
  return true;
}
