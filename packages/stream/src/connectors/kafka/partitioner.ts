const SEED = 0x9747b28c;
const MULTIPLIER = 0x5bd1e995;

/**
 * Returns the partition that a Java producer chooses for a key: MurmurHash2 without its sign bit.
 * The client library computes the same hash with BigInt, which is too slow for every record.
 */
export function partitionOf(key: Buffer, partitions: number): number {
  const rest = key.length % 4;
  const restAt = key.length - rest;
  let hash = SEED ^ key.length;
  for (let at = 0; at < restAt; at += 4) {
    const word = Math.imul(key.readInt32LE(at), MULTIPLIER);
    hash = Math.imul(hash, MULTIPLIER) ^ Math.imul(word ^ (word >>> 24), MULTIPLIER);
  }
  if (rest > 0) hash = Math.imul(hash ^ key.readUIntLE(restAt, rest), MULTIPLIER);
  hash = Math.imul(hash ^ (hash >>> 13), MULTIPLIER);
  return ((hash ^ (hash >>> 15)) & 0x7fff_ffff) % partitions;
}
