import { describeValue } from "@quorate/runtime/options/internal";
import { ConsistentHashingError } from "./consistent-hashing-error.ts";
import type { Segments } from "./core/placement.ts";
import type { Locator } from "./locator.ts";
import { PlacedLocator } from "./placed-locator.ts";
import { SAMPLES } from "./samples.ts";

/**
 * A range of hashes that changes owner, from `start` (inclusive) to `end` (exclusive).
 * `Locator.hashOf` returns the hash of a key.
 */
export interface MovedRange {
  /** The first hash in the range, from 0 to 2^32-1. */
  readonly start: number;
  /** The first hash after the range, from 1 to 2^32. */
  readonly end: number;
  /** The previous owner, or undefined if the locator was empty. */
  readonly from: string | undefined;
  /** The new owner, or undefined if the locator is now empty. */
  readonly to: string | undefined;
}

/** The keys that move from one node to another. */
export interface Move {
  readonly from: string | undefined;
  readonly to: string | undefined;
  /** Fraction of the hash space, from 0 to 1. */
  readonly share: number;
}

/** The differences in placement between two locators. */
export interface Plan {
  /**
   * True if `ranges` is complete and the shares are exact, which holds for `createRing`,
   * `createMaglev` and `createKetama`. Otherwise, the shares are estimated from 65,536 hashes and
   * `ranges` is empty.
   */
  readonly exact: boolean;
  /** Fraction of the hash space that changes owner, from 0 to 1. */
  readonly movedShare: number;
  /** One entry for each pair of nodes, largest share first. */
  readonly moves: readonly Move[];
  /** The ranges in ascending order. Adjacent ranges with the same `from` and `to` are merged. */
  readonly ranges: readonly MovedRange[];
}

/**
 * Computes which hashes change owner between two locators, without reading any keys. The
 * locators must use the same hash function and seed. To preview a change, apply it to a copy
 * made with `fromJSON(locator.toJSON())`.
 *
 * @throws {ConsistentHashingError} `incompatible` if the locators hash keys differently
 */
export function plan(before: Locator, after: Locator): Plan {
  const source = placed("before", before);
  const target = placed("after", after);
  if (source.hashIdentity() !== target.hashIdentity()) {
    throw new ConsistentHashingError(
      "incompatible",
      "cannot compare locators that hash keys differently: " +
        `${source.hashIdentity()} and ${target.hashIdentity()}`,
    );
  }
  const oldSegments = segmentsOf(source);
  const newSegments = segmentsOf(target);
  if (oldSegments === undefined || newSegments === undefined) return sampled(source, target);
  return exact(movedRanges(source, oldSegments, target, newSegments));
}

function placed(name: string, locator: Locator): PlacedLocator {
  if (locator instanceof PlacedLocator) return locator;
  throw new ConsistentHashingError(
    "incompatible",
    `${name} must be a locator created by this copy of the package, ` +
      `not ${describeValue(locator)}; use fromJSON to create one from a state`,
  );
}

/** Represents an empty locator as one segment without an owner. */
function segmentsOf(locator: PlacedLocator): Segments | undefined {
  if (locator.size > 0) return locator.segments();
  return { starts: Float64Array.of(0), slots: Int32Array.of(-1) };
}

function movedRanges(
  source: PlacedLocator,
  oldSegments: Segments,
  target: PlacedLocator,
  newSegments: Segments,
): readonly MovedRange[] {
  const ranges: MovedRange[] = [];
  let oldIndex = 0;
  let newIndex = 0;
  for (let start = 0; start < 2 ** 32;) {
    const oldEnd = oldSegments.starts[oldIndex + 1] ?? 2 ** 32;
    const newEnd = newSegments.starts[newIndex + 1] ?? 2 ** 32;
    const end = Math.min(oldEnd, newEnd);
    const from = nameOf(source, oldSegments.slots[oldIndex] as number);
    const to = nameOf(target, newSegments.slots[newIndex] as number);
    if (from !== to) append(ranges, { start, end, from, to });
    if (oldEnd === end) oldIndex++;
    if (newEnd === end) newIndex++;
    start = end;
  }
  return ranges;
}

function append(ranges: MovedRange[], range: MovedRange): void {
  const last = ranges.at(-1);
  if (last?.end === range.start && last.from === range.from && last.to === range.to) {
    ranges[ranges.length - 1] = { ...last, end: range.end };
  } else {
    ranges.push(range);
  }
}

function nameOf(locator: PlacedLocator, slot: number): string | undefined {
  return slot < 0 ? undefined : locator.nameOf(slot);
}

function exact(ranges: readonly MovedRange[]): Plan {
  const tally = new Tally();
  for (const { start, end, from, to } of ranges) tally.add(from, to, (end - start) / 2 ** 32);
  return { exact: true, ...tally.result(), ranges };
}

function sampled(source: PlacedLocator, target: PlacedLocator): Plan {
  const tally = new Tally();
  for (let sample = 0; sample < SAMPLES; sample++) {
    const from = nameOf(source, source.slotOfSample(sample));
    const to = nameOf(target, target.slotOfSample(sample));
    if (from !== to) tally.add(from, to, 1 / SAMPLES);
  }
  return { exact: false, ...tally.result(), ranges: [] };
}

/** Adds up the moved shares for each pair of nodes. */
class Tally {
  readonly #shares = new Map<string | undefined, Map<string | undefined, number>>();

  add(from: string | undefined, to: string | undefined, share: number): void {
    let byTo = this.#shares.get(from);
    if (byTo === undefined) this.#shares.set(from, (byTo = new Map()));
    byTo.set(to, (byTo.get(to) ?? 0) + share);
  }

  result(): { readonly movedShare: number; readonly moves: readonly Move[] } {
    const moves = [...this.#shares]
      .flatMap(([from, byTo]) => [...byTo].map(([to, share]) => ({ from, to, share })))
      .sort((a, b) => b.share - a.share);
    return { movedShare: moves.reduce((sum, { share }) => sum + share, 0), moves };
  }
}
