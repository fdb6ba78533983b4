/**
 * Sorts the entries of an arena by key and encodes them in the run format. The only caller is
 * `../../src/sort/entry-sorter.ts`. These loops are WebAssembly because a small job finishes before
 * the JavaScript compiler has paid off.
 *
 * The sort works on an array of 64-bit items, one per entry. From the highest bits down, an item
 * holds four bytes of the key, how many of them exist (or `MORE`), and the entry's reference. Items
 * that tie and have more bytes are then sorted by the next four, as in an MSD radix sort.
 */
import { compare, firstDifference } from "./compare";
import { KEY, VALUE } from "./pairs";

/** Sorts items as unsigned integers, with the native sort of `BigUint64Array`. */
declare function sortItems(from: u32, to: u32): void;
/** Returns the encoded length of a number, and writes it at `at` if it fits `MAX_NUMBER_BYTES`. */
declare function encodeNumber(value: f64, at: u32): u32;

const ITEM_BYTES: u32 = 8;
const PREFIX_BYTES: u32 = 4;
/** The length of a prefix whose key continues. It fits the three bits that a reference leaves. */
const MORE: u32 = 5;
const REF_BITS: u32 = 29;
const MAX_INSERTION_SORT_ITEMS: u32 = 12;
const MAX_NUMBER_BYTES: u32 = 16;
/** Entries that are loaded together, so that their cache misses overlap. A power of two. */
const PREFETCH_ITEMS: u32 = 32;

/** The number of bytes that the last call of `encode` wrote. */
export let encodedBytes: u32 = 0;
/** Exported only so that the compiler keeps the loads in `prefetch`. */
export let prefetched: u32 = 0;

function entryOf(item: u32): u32 {
  return load<u32>(item) << 3; // The shift also drops the prefix length.
}

/**
 * Sorts the items from address `from` up to `to`, whose keys share their first `depth` bytes. The
 * items must be in the order of their references, and entries with equal keys stay in that order.
 */
export function sort(from: u32, to: u32, depth: u32): void {
  while (to - from > ITEM_BYTES * MAX_INSERTION_SORT_ITEMS) {
    if (depth > 0) depth = commonLength(from, to, depth);
    setPrefixes(from, to, depth);
    sortItems(from, to);
    depth += PREFIX_BYTES;
    // The loop continues with the largest tie, so the recursion is at most log2(items) deep.
    let largestFrom = from;
    let largestTo = from;
    for (let start = from; start < to;) {
      const end = endOfTie(start, to);
      if (end - start > ITEM_BYTES && load<u32>(start) >>> REF_BITS == MORE) {
        if (end - start > largestTo - largestFrom) {
          sort(largestFrom, largestTo, depth);
          largestFrom = start;
          largestTo = end;
        } else {
          sort(start, end, depth);
        }
      }
      start = end;
    }
    from = largestFrom;
    to = largestTo;
  }
  insertionSort(from, to, depth);
}

function setPrefixes(from: u32, to: u32, depth: u32): void {
  for (let item = from; item < to; item += ITEM_BYTES) {
    const entry = entryOf(item);
    const remaining = load<u32>(entry) - depth;
    const mask: u32 =
      remaining >= PREFIX_BYTES ? u32.MAX_VALUE : ~(u32.MAX_VALUE >>> (8 * remaining));
    store<u32>(item, (min(remaining, MORE) << REF_BITS) | (entry >>> 3));
    store<u32>(item, bswap<u32>(load<u32>(entry + depth, KEY)) & mask, 4);
  }
}

function endOfTie(start: u32, to: u32): u32 {
  const prefix = load<u64>(start) >>> REF_BITS;
  let end = start + ITEM_BYTES;
  while (end < to && load<u64>(end) >>> REF_BITS == prefix) end += ITEM_BYTES;
  return end;
}

/** The number of leading bytes that all keys share. Skipping them saves passes of the sort. */
function commonLength(from: u32, to: u32, depth: u32): u32 {
  const first = entryOf(from);
  let common = load<u32>(first);
  for (let item = from + ITEM_BYTES; item < to && common > depth; item += ITEM_BYTES) {
    const entry = entryOf(item);
    common = firstDifference(first + KEY, entry + KEY, depth, min(common, load<u32>(entry)));
  }
  return common;
}

function insertionSort(from: u32, to: u32, depth: u32): void {
  for (let item = from + ITEM_BYTES; item < to; item += ITEM_BYTES) {
    const entry = entryOf(item);
    let at = item;
    for (; at > from && isBefore(entry, entryOf(at - ITEM_BYTES), depth); at -= ITEM_BYTES) {
      store<u32>(at, load<u32>(at - ITEM_BYTES));
    }
    store<u32>(at, entry >>> 3);
  }
}

function isBefore(left: u32, right: u32, depth: u32): bool {
  return compare(left + KEY, load<u32>(left), right + KEY, load<u32>(right), depth) < 0;
}

/**
 * Encodes the pairs of items into a chunk, as `../../src/sort/run-format.ts` describes, until one
 * does not fit. Returns the first item that was not encoded. Overwrites up to 16 bytes after the
 * chunk.
 *
 * @param hasNumbers Whether entries hold a number, or else the address and length of their value.
 */
export function encode(from: u32, to: u32, chunk: u32, chunkBytes: u32, hasNumbers: bool): u32 {
  let at = chunk;
  let item = from;
  for (; item < to; item += ITEM_BYTES) {
    if (((item - from) & (ITEM_BYTES * PREFETCH_ITEMS - 1)) == 0) prefetch(item, to);
    const entry = entryOf(item);
    const keyLength = load<u32>(entry);
    let valueLength = hasNumbers ? MAX_NUMBER_BYTES : load<u32>(entry, VALUE + 4);
    const key = at + varintBytes(keyLength) + varintBytes(valueLength);
    if (key - chunk + keyLength + valueLength > chunkBytes) break;
    copy(entry + KEY, key, keyLength);
    if (hasNumbers) {
      valueLength = encodeNumber(load<f64>(entry, VALUE), key + keyLength);
      if (valueLength > MAX_NUMBER_BYTES) break;
    } else {
      copy(load<u32>(entry, VALUE), key + keyLength, valueLength);
    }
    writeVarint(writeVarint(at, keyLength), valueLength);
    at = key + keyLength + valueLength;
  }
  encodedBytes = at - chunk;
  return item;
}

/** WebAssembly has no prefetch instruction, but independent loads run in parallel. */
function prefetch(from: u32, to: u32): void {
  const end = from + min(to - from, ITEM_BYTES * PREFETCH_ITEMS);
  let bits: u32 = 0;
  for (let item = from; item < end; item += ITEM_BYTES) {
    bits ^= load<u32>(entryOf(item)) ^ load<u32>(entryOf(item), KEY + 8);
  }
  prefetched = bits;
}

/** Copies 16 bytes at a time, so it reads and writes up to 15 bytes too many. */
function copy(from: u32, to: u32, length: u32): void {
  for (let at: u32 = 0; at < length; at += 16) v128.store(to + at, v128.load(from + at));
}

function varintBytes(value: u32): u32 {
  return (38 - clz(value | 1)) / 7;
}

function writeVarint(at: u32, value: u32): u32 {
  for (; value >= 0x80; value >>>= 7) store<u8>(at++, value | 0x80);
  store<u8>(at, value);
  return at + 1;
}
