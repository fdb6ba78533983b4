/** Gives each short string a code, so that the caller creates it only once. */

/** A hash table of codes, followed by each code's bytes and length. */
const SLOT_BITS: u32 = 16;
const SLOTS: u32 = 1 << SLOT_BITS;
const MAX_ENTRIES: u32 = SLOTS / 2;
const MAX_TEXT_BYTES: u32 = 32;
const ENTRY_BYTES: usize = 36;
/** Bounds the work that colliding strings can cause. */
const MAX_PROBES: i32 = 16;

let slots: usize = 0;
let size: u32 = 0;

/** Starts an empty dictionary. */
export function useDictionary(at: usize): void {
  memory.fill(at, 0, 4 * SLOTS);
  slots = at;
  size = 0;
}

export function dictionarySize(): u32 {
  return size;
}

/** Returns the code of a short string, and adds it if there is room. Otherwise -1. */
export function codeOf(start: usize, end: usize): i32 {
  const length = <u32>(end - start);
  if (length > MAX_TEXT_BYTES) return -1;
  const lanes = i8x16(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15);
  const low = v128.and(v128.load(start), i8x16.lt_s(lanes, i8x16.splat(<i8>length)));
  const high = v128.and(v128.load(start, 16), i8x16.lt_s(lanes, i8x16.splat(<i8>(length - 16))));
  const hash =
    <u64>i64x2.extract_lane(low, 0) * 0x9e3779b97f4a7c15 +
    <u64>i64x2.extract_lane(low, 1) * 0xc2b2ae3d27d4eb4f +
    <u64>i64x2.extract_lane(high, 0) * 0x165667b19e3779f9 +
    <u64>i64x2.extract_lane(high, 1) * 0xd6e8feb86659fd93;
  let slot = <u32>(hash >> (64 - SLOT_BITS));
  for (let probe = 0; probe < MAX_PROBES; probe++, slot = (slot + 1) & (SLOTS - 1)) {
    // A slot holds its code plus one.
    const known = load<u32>(slots + 4 * slot);
    const entry = slots + 4 * SLOTS + ENTRY_BYTES * (known ? known - 1 : size);
    if (!known) {
      if (size == MAX_ENTRIES) return -1;
      v128.store(entry, low);
      v128.store(entry, high, 16);
      store<u32>(entry, length, 32);
      store<u32>(slots + 4 * slot, ++size);
      return size - 1;
    }
    const difference = v128.or(
      v128.xor(low, v128.load(entry)),
      v128.xor(high, v128.load(entry, 16)),
    );
    if (!v128.any_true(difference) && load<u32>(entry, 32) == length) return known - 1;
  }
  return -1;
}
