/**
 * Merges sorted runs with a tree of losers (Knuth, "The Art of Computer Programming", volume 3,
 * section 5.4.1), which needs one comparison per level. The only caller is
 * `../../src/sort/merge.ts`, which reads one block of each run into the memory. Pairs are not
 * copied: the result is a list of their positions.
 *
 * The memory starts with a cursor for each run, at its current pair.
 */
import { compare } from "./compare";

const CURSOR_BYTES: u32 = 32;
/** Offsets in a cursor. It starts with the key's first eight bytes, as a big-endian number. */
const KEY_START: u32 = 8;
const KEY_END: u32 = 12;
const VALUE_END: u32 = 16;
const BLOCK_END: u32 = 20;
/** The field of cursor `n` holds the loser at node `n` of the tree. Node 0 holds the winner. */
const NODE: u32 = 24;
const EMPTY_NODE: u32 = u32.MAX_VALUE;
/** As `KEY_START`, marks a run that has no more pairs. */
const FINISHED: u32 = 0;

/** A position consists of key start, key end, value end, and whether the key repeats. */
const POSITION_BYTES: u32 = 16;

let runs: u32 = 0;
/** After `merge`, the run that needs its next block before the next call, or -1. */
export let exhaustedRun: i32 = -1;
/** The run in which a pair extends past the end of its block, or -1. */
export let corruptRun: i32 = -1;

/** Starts a merge of at least one run. Call `setBlock` for each run next. */
export function begin(count: u32): void {
  runs = count;
  for (let node: u32 = 0; node < count; node++) store<u32>(CURSOR_BYTES * node, EMPTY_NODE, NODE);
}

/** Sets the next block of a run. An empty block means that the run has finished. */
export function setBlock(run: u32, start: u32, end: u32): void {
  const cursor = CURSOR_BYTES * run;
  store<u32>(cursor, end, BLOCK_END);
  if (start == end) finish(cursor);
  else readPair(cursor, start);
  replay(cursor);
}

/** Writes the positions of the next pairs, at most `limit`. Returns their number: 0 at the end. */
export function merge(positions: u32, limit: u32): u32 {
  exhaustedRun = -1;
  let previous: u32 = 0;
  let previousLength = u32.MAX_VALUE;
  for (let count: u32 = 0; count < limit; count++) {
    const cursor = load<u32>(0, NODE);
    const key = load<u32>(cursor, KEY_START);
    if (key == FINISHED) return count;
    const length = load<u32>(cursor, KEY_END) - key;
    const end = load<u32>(cursor, VALUE_END);
    const repeats = length == previousLength && compare(key, length, previous, length, 0) == 0;
    const position = positions + POSITION_BYTES * count;
    store<u32>(position, key);
    store<u32>(position, key + length, 4);
    store<u32>(position, end, 8);
    store<u32>(position, repeats as u32, 12);
    previous = key;
    previousLength = length;
    if (end == load<u32>(cursor, BLOCK_END)) {
      exhaustedRun = cursor / CURSOR_BYTES;
      return count + 1;
    }
    readPair(cursor, end);
    replay(cursor);
  }
  return limit;
}

/** The position of `readVarint`. */
let next: u32 = 0;

function readPair(cursor: u32, at: u32): void {
  next = at;
  const keyLength = readVarint();
  const valueLength = readVarint();
  const key = next;
  if ((key as u64) + keyLength + valueLength > (load<u32>(cursor, BLOCK_END) as u64)) {
    corruptRun = cursor / CURSOR_BYTES;
    finish(cursor);
    return;
  }
  const mask: u64 = keyLength >= 8 ? u64.MAX_VALUE : ~(u64.MAX_VALUE >>> (8 * (keyLength as u64)));
  store<u64>(cursor, bswap<u64>(load<u64>(key)) & mask);
  store<u32>(cursor, key, KEY_START);
  store<u32>(cursor, key + keyLength, KEY_END);
  store<u32>(cursor, key + keyLength + valueLength, VALUE_END);
}

function readVarint(): u32 {
  let byte: u32 = load<u8>(next++);
  let value = byte & 0x7f;
  for (let shift: u32 = 7; byte >= 0x80 && shift < 32; shift += 7) {
    byte = load<u8>(next++);
    value |= (byte & 0x7f) << shift;
  }
  return value;
}

function finish(cursor: u32): void {
  store<u64>(cursor, u64.MAX_VALUE);
  store<u32>(cursor, FINISHED, KEY_START);
}

/** Moves a cursor up from its leaf. While the tree is being built, it stops at an empty node. */
function replay(cursor: u32): void {
  let winner = cursor;
  for (let node = (cursor / CURSOR_BYTES + runs) >>> 1; node > 0; node >>>= 1) {
    const other = load<u32>(CURSOR_BYTES * node, NODE);
    if (other != EMPTY_NODE && !isBefore(other, winner)) continue;
    store<u32>(CURSOR_BYTES * node, winner, NODE);
    if (other == EMPTY_NODE) return;
    winner = other;
  }
  store<u32>(0, winner, NODE);
}

/** Equal keys are ordered by run. */
function isBefore(left: u32, right: u32): bool {
  if (load<u64>(left) != load<u64>(right)) return load<u64>(left) < load<u64>(right);
  const leftKey = load<u32>(left, KEY_START);
  const rightKey = load<u32>(right, KEY_START);
  if (leftKey == FINISHED || rightKey == FINISHED) return leftKey != FINISHED;
  const leftLength = load<u32>(left, KEY_END) - leftKey;
  const order = compare(leftKey, leftLength, rightKey, load<u32>(right, KEY_END) - rightKey, 8);
  return order == 0 ? left < right : order < 0;
}
