/** Returns a bit mask of the ASCII whitespace in the next 64 bytes, lowest bit first. */
export function nextSpaces(at: u32): u64 {
  return (
    spacesOf(v128.load(at)) |
    (spacesOf(v128.load(at, 16)) << 16) |
    (spacesOf(v128.load(at, 32)) << 32) |
    (spacesOf(v128.load(at, 48)) << 48)
  );
}

function spacesOf(bytes: v128): u64 {
  // Tab to carriage return are five consecutive codes.
  const isControl = i8x16.lt_u(i8x16.sub(bytes, i8x16.splat(0x09)), i8x16.splat(5));
  return i8x16.bitmask(v128.or(i8x16.eq(bytes, i8x16.splat(0x20)), isControl)) as u64;
}
