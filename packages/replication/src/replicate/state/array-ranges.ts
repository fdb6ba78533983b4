/**
 * Finds the parts of a new array that an array of the state has too, as after `filter`, `slice` or
 * a spread. The log names such ranges instead of repeating their elements.
 */
import { ArrayDraft } from "./array-draft.ts";
import type { Draft } from "./draft.ts";

/** Elements that `source` had before the call, and that are now at `index`. */
export interface Range {
  readonly source: ArrayDraft;
  readonly index: number;
  readonly count: number;
}

type Place = readonly [source: ArrayDraft, index: number];

/** One in this many elements is indexed. A shorter range is found only near the previous one. */
export const STRIDE = 7;
/** An array is indexed if the action has read this fraction, so the index costs less than the reads. */
const READ_FRACTION = 1 / 64;

export class RangeFinder {
  readonly #drafts: readonly Draft[];
  #index: Map<unknown, Place> | undefined;

  constructor(drafts: readonly Draft[]) {
    this.#drafts = drafts;
  }

  /**
   * Divides `items` into ranges and other elements, and passes them to `write` in their order.
   *
   * @param replaced The array that `items` takes the place of, which is tried first.
   */
  divide(
    items: readonly unknown[],
    replaced: Draft | undefined,
    write: (at: number, range: Range | undefined) => void,
  ): void {
    let source = replaced instanceof ArrayDraft ? replaced : undefined;
    let from = 0;
    /** The first position from the present one whose element the index has, once it was needed. */
    let indexed = -1;
    for (let at = 0; at < items.length;) {
      let range = source && near(source, from, items, at);
      if ((range?.count ?? 0) < STRIDE && items.length - at >= STRIDE) {
        if (indexed < at) indexed = this.#nextIndexed(items, at);
        const place = indexed < items.length ? this.#index!.get(items[indexed]) : undefined;
        if (place) range = longer(range, rangeAt(place[0], place[1] - (indexed - at), items, at));
      }
      if (range) [source, from] = [range.source, range.index + range.count];
      write(at, range);
      at += range?.count ?? 1;
    }
  }

  #nextIndexed(items: readonly unknown[], from: number): number {
    const index = (this.#index ??= this.#createIndex());
    let at = index.size > 0 ? from : items.length;
    while (at < items.length && !index.has(items[at])) at++;
    return at;
  }

  #createIndex(): Map<unknown, Place> {
    const index = new Map<unknown, Place>();
    for (const draft of this.#drafts) {
      if (!(draft instanceof ArrayDraft) || draft.reads < READ_FRACTION * draft.base.length)
        continue;
      for (let at = 0; at < draft.base.length; at += STRIDE)
        if (!index.has(draft.base[at])) index.set(draft.base[at], [draft, at]);
    }
    return index;
  }
}

/** Tries the elements that follow the previous range, and the place where both arrays end together. */
function near(
  source: ArrayDraft,
  from: number,
  items: readonly unknown[],
  at: number,
): Range | undefined {
  let range: Range | undefined;
  for (let index = from; !range && index < from + STRIDE; index++)
    range = rangeAt(source, index, items, at);
  const aligned = source.base.length - (items.length - at);
  return aligned === range?.index ? range : longer(range, rangeAt(source, aligned, items, at));
}

function longer(a: Range | undefined, b: Range | undefined): Range | undefined {
  return (b?.count ?? 0) > (a?.count ?? 0) ? b : a;
}

/** Returns the longest range from `index` that equals `items` from `at`. */
function rangeAt(
  source: ArrayDraft,
  index: number,
  items: readonly unknown[],
  at: number,
): Range | undefined {
  const { base } = source;
  if (index < 0 || index >= base.length || !Object.is(items[at], base[index])) return undefined;
  const origin = source.originOf(index);
  if (origin === undefined) return undefined;
  const most = Math.min(items.length - at, base.length - index);
  let count = 1;
  while (
    count < most &&
    Object.is(items[at + count], base[index + count]) &&
    source.originOf(index + count) === origin + count
  )
    count++;
  return { source, index, count };
}
