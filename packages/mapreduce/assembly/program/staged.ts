import { addToBin } from "./bins";
import { combineHot, MAX_HOT_BYTES } from "./hot-keys";
import { hashOf } from "./keys";
import { HASH, KEY, pairBytes, VALUE } from "./pairs";
import { staged } from "./regions";
import { nextSpaces } from "./spaces";

/**
 * JavaScript writes pairs to the staging area so that one call can process many. A pair with `TEXT`
 * in its hash word is a text in which each word is a key with that number.
 */
const TEXT: u32 = 1;

/** The next staged pair, and the next word if that pair is a partly processed text. */
let next: u32 = 0;
let word: u32 = 0;
/** The number of words processed since `begin`. */
export let words: f64 = 0;

export function clearStaged(): void {
  next = staged;
  word = 0;
  words = 0;
}

/** Processes pairs up to `end`. Returns false if the table is full; call it again to resume. */
export function take(end: u32): bool {
  while (next < end) {
    const key = next + KEY;
    const length = load<u32>(next);
    const number = load<f64>(next, VALUE);
    const isTaken =
      load<u32>(next, HASH) == TEXT
        ? takeWords(word != 0 ? word : key, key + length, number)
        : takePair(key, length, number);
    if (!isTaken) return false;
    next += pairBytes(length);
    word = 0;
  }
  next = staged;
  return true;
}

function takePair(key: u32, length: u32, number: f64): bool {
  const hash = hashOf(key, length);
  if (length <= MAX_HOT_BYTES && combineHot(key, length, hash, number)) return true;
  return addToBin(key, length, hash, number);
}

function takeWords(from: u32, end: u32, number: f64): bool {
  let start = from;
  for (let at = from; at <= end; at += 64) {
    let spaces = nextSpaces(at);
    // The end of the text counts as whitespace.
    if (end - at < 64) {
      const last: u64 = 1 << ((end - at) as u64);
      spaces = (spaces & (last - 1)) | last;
    }
    for (; spaces != 0; spaces &= spaces - 1) {
      const space = at + (ctz(spaces) as u32);
      if (space > start) {
        if (!takePair(start, space - start, number)) {
          word = start;
          return false;
        }
        words++;
      }
      start = space + 1;
    }
  }
  return true;
}
