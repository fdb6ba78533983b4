/** The regions of the memory, in order of address. */

/** The state of each bin; see `bins.ts`. Address 0 is unused and means "none". */
export const STATES: u32 = 8;
export const STATE_BYTES: u32 = 32;

/** Incoming pairs; see `staged.ts`. */
export let staged: u32 = 0;
export let stagedBytes: u32 = 0;
/** The most frequent keys; see `hot-keys.ts`. The number of places is a power of two. */
export let hot: u32 = 0;
export let hotPlaces: u32 = 0;
/** Buffered pairs; see `bins.ts`. */
export let buffers: u32 = 0;
export let bufferBytes: u32 = 0;
/** Entries and their values, up to the slots; see `entries.ts`. */
export let entries: u32 = 0;
/** The hash table; see `table.ts`. A slot holds the address of an entry, or 0. */
export let slots: u32 = 0;
/** The number of slots per bin. */
export let binSlots: u32 = 0;
/** Eight bytes per slot, used for sorting and for rehashing. */
export let order: u32 = 0;

/** A power of two. */
export let bins: u32 = 0;

const MAX_STAGED_BYTES: u32 = 1 << 16;
/** One eighth of the memory buffers pairs. At the maximum, each of 64 bins has 256 KiB. */
const BUFFERS_DIVISOR: u32 = 8;
const MAX_BUFFERS_BYTES: u32 = 1 << 24;
/** The size of a hot key: half a cache line. */
export const PLACE_BYTES: u32 = 32;
const MAX_PLACES: u32 = 4096;
/** There is one place for a hot key per this many bytes of memory. */
const BYTES_PER_PLACE: u32 = 8192;

/** Divides the memory. Without numbers, about five eighths or more are left for entries. */
export function layOut(bytes: u32, binCount: u32, hasNumbers: bool): void {
  bins = binCount;
  staged = STATES + STATE_BYTES * bins;
  stagedBytes = min(MAX_STAGED_BYTES, (bytes / 32) & ~7);
  hot = staged + stagedBytes;
  hotPlaces = hasNumbers ? powerOfTwo(min(MAX_PLACES, bytes / BYTES_PER_PLACE)) : 0;
  buffers = hot + PLACE_BYTES * hotPlaces;
  bufferBytes = hasNumbers ? (min(MAX_BUFFERS_BYTES, bytes / BUFFERS_DIVISOR) / bins) & ~7 : 0;
  entries = buffers + bufferBytes * bins;
  const slotCount = powerOfTwo(bytes / 32);
  binSlots = slotCount / bins;
  order = (bytes - 8 * slotCount) & ~7;
  slots = order - 4 * slotCount;
}

/** Rounds down to a power of two, at least 1. */
function powerOfTwo(wanted: u32): u32 {
  return 1 << (31 - clz(wanted | 1));
}
