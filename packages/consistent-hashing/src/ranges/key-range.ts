/** A half-open range of keys and its owner. A change to the map creates new range objects. */
export interface KeyRange {
  /** The first key, inclusive. The empty key sorts before all others. Do not modify the bytes. */
  readonly start: Uint8Array;
  /** The end key, exclusive, or undefined for the last range. */
  readonly end: Uint8Array | undefined;
  readonly node: string;
  /** Increases with every split, merge or move of this range or the ranges it came from. */
  readonly epoch: number;
}

/**
 * Compares the first `length` bytes of `bytes` with `other`. Returns a negative number if they sort
 * before it, 0 if they are equal, and a positive number otherwise.
 */
export function compareKeys(bytes: Uint8Array, length: number, other: Uint8Array): number {
  const common = Math.min(length, other.length);
  for (let at = 0; at < common; at++) {
    const difference = (bytes[at] as number) - (other[at] as number);
    if (difference !== 0) return difference;
  }
  return length - other.length;
}
