import { clearBins, settleBins } from "./bins";
import { useFold } from "./combine";
import { borrow } from "./entries";
import { clearHotKeys, settleHotKeys } from "./hot-keys";
import { hashOf, paddedBytes } from "./keys";
import { entries, layOut, staged, stagedBytes } from "./regions";
import { clearStaged } from "./staged";
import { beginTable, insert, lookUp } from "./table";

/**
 * The inner loops of a combine table. JavaScript provides the memory and reads the entries from it.
 * The only caller is `../../src/table/key-table.ts`.
 */
export { allocate, forEach } from "./entries";
export { order, slots, staged, stagedBytes } from "./regions";
export { take, words } from "./staged";
export { clearTable as clear, count } from "./table";

/**
 * @param bins A power of two.
 * @param hasNumbers Whether values are numbers, which are buffered in bins. `take` requires it.
 * @param fold See `combine.ts`.
 */
export function begin(bytes: u32, bins: u32, hasNumbers: bool, fold: u32): void {
  layOut(bytes, bins, hasNumbers);
  useFold(fold);
  clearBins();
  clearHotKeys();
  clearStaged();
  beginTable();
}

/** Combines all buffered pairs into their entries. Returns false if the table is full. */
export function settle(): bool {
  return settleHotKeys() && settleBins();
}

/** Returns the address at which to write a key for `find`, or 0 if it does not fit. */
export function roomForKey(length: u32): u32 {
  const bytes = paddedBytes(length) + 8; // Reading the last piece can overrun the key.
  return bytes <= stagedBytes ? staged : borrow(bytes);
}

/**
 * Returns the reference (address / 8) of the entry for the key at the address from `roomForKey`. If
 * there is none, creates it and returns the reference negated. Returns 0 if the new entry and the
 * `room` bytes that the caller will allocate, a multiple of eight, do not fit.
 */
export function find(key: u32, length: u32, room: u32): i32 {
  const hash = hashOf(key, length);
  const found = lookUp(key, length, hash);
  if (found != 0) return found / 8;
  return -(insert(key, length, hash, room, key < entries ? u32.MAX_VALUE : key) / 8);
}
