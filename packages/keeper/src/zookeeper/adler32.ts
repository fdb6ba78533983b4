const MODULUS = 65_521;
/** The sums of this many bytes fit into 31 bits. */
const BLOCK_BYTES = 2_048;

/** The checksum of ZooKeeper's files (RFC 1950). `previous` is that of the bytes before these. */
export function adler32(bytes: Uint8Array, previous = 1): number {
  let low = previous & 0xffff;
  let high = previous >>> 16;
  for (let at = 0; at < bytes.length; low %= MODULUS, high %= MODULUS)
    for (const end = Math.min(at + BLOCK_BYTES, bytes.length); at < end; at++)
      high += low += bytes[at]!;
  return high * 2 ** 16 + low;
}
