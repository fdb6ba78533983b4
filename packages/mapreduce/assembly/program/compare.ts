/** Keys are compared eight bytes at a time, so up to seven bytes past their end are read. */

/** The first offset from `from` at which two byte strings differ, or `limit` if there is none. */
export function firstDifference(left: u32, right: u32, from: u32, limit: u32): u32 {
  for (let at = from; at < limit; at += 8) {
    const different = load<u64>(left + at) ^ load<u64>(right + at);
    if (different != 0) return min(limit, at + ((ctz(different) as u32) >>> 3));
  }
  return limit;
}

/** Compares two keys that share their first `from` bytes. Negative if `left` sorts first. */
export function compare(left: u32, leftLength: u32, right: u32, rightLength: u32, from: u32): i32 {
  const shorter = min(leftLength, rightLength);
  const at = firstDifference(left, right, from, shorter);
  if (at == shorter) return (leftLength - rightLength) as i32;
  return (load<u8>(left + at) as i32) - (load<u8>(right + at) as i32);
}
