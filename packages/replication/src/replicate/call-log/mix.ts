const float = new Float64Array(1);
const floatWords = new Int32Array(float.buffer);

/** Mixes a 32-bit word into a hash, with the round function of MurmurHash3. */
function mixWord(hash: number, word: number): number {
  let scrambled = Math.imul(word, 0xcc9e2d51);
  scrambled = Math.imul((scrambled << 15) | (scrambled >>> 17), 0x1b873593);
  const mixed = hash ^ scrambled;
  return (Math.imul((mixed << 13) | (mixed >>> 19), 5) + 0xe6546b64) | 0;
}

/**
 * Mixes a scalar or a byte array into a 32-bit hash. Digests are stored in the log, so this
 * function must never change.
 */
export function mix(hash: number, value: unknown): number {
  if (typeof value === "number" && !Number.isNaN(value)) {
    float[0] = value;
    return mixWord(mixWord(hash, floatWords[0]!), floatWords[1]!);
  }
  // The names of the types differ in their second letter.
  let mixed = mixWord(hash, (typeof value).charCodeAt(1));
  if (ArrayBuffer.isView(value)) {
    for (const byte of value as Uint8Array) mixed = mixWord(mixed, byte);
    return mixed;
  }
  const text = String(value);
  for (let at = 0; at < text.length; at++) mixed = mixWord(mixed, text.charCodeAt(at));
  return mixWord(mixed, text.length);
}
