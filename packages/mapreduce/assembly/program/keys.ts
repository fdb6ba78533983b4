/** Keys are processed in pieces of eight bytes. The last piece is padded with zeros. */

/** The stored size of a key: a whole number of pieces, and at least one. */
export function paddedBytes(length: u32): u32 {
  return (max(length, 1) + 7) & ~7;
}

/** Loads the last `left` bytes of a key: 1 to 8, or 0 for an empty key. */
function lastPiece(at: u32, left: u32): u64 {
  return left == 0 ? 0 : load<u64>(at) & (u64.MAX_VALUE >>> (64 - 8 * (left as u64)));
}

/**
 * A multiplicative hash, 64 bits at a time (Knuth, "The Art of Computer Programming", volume 3,
 * section 6.4). Only this table uses it, so it can be cheaper than the hash for partitions.
 */
export function hashOf(key: u32, length: u32): u32 {
  let hash: u64 = length;
  let at = key;
  let left = length;
  for (; left > 8; left -= 8, at += 8) hash = mixed(hash ^ load<u64>(at));
  return (mixed(hash ^ lastPiece(at, left)) >>> 32) as u32;
}

function mixed(bits: u64): u64 {
  return (bits ^ (bits >>> 32)) * 0x9e3779b97f4a7c15;
}

/** Whether a key equals a key of the same length that `copyKey` wrote. */
export function isSame(key: u32, copy: u32, length: u32): bool {
  let at = key;
  let other = copy;
  let left = length;
  for (; left > 8; left -= 8, at += 8, other += 8) {
    if (load<u64>(at) != load<u64>(other)) return false;
  }
  return lastPiece(at, left) == load<u64>(other);
}

/** Writes `paddedBytes(length)` bytes. */
export function copyKey(key: u32, to: u32, length: u32): void {
  let at = key;
  let other = to;
  let left = length;
  for (; left > 8; left -= 8, at += 8, other += 8) store<u64>(other, load<u64>(at));
  store<u64>(other, lastPiece(at, left));
}
