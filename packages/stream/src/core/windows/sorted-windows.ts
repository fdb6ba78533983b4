import type { Window } from "./window.ts";

/** A longer chunk is halved, so that an insertion or removal moves a bounded number of entries. */
const MAX_CHUNK = 256;

/** Windows that do not overlap, in time order. A window may grow as long as it overlaps no other. */
export class SortedWindows<W extends Window> {
  /** None is empty. */
  readonly #chunks: W[][] = [];

  add(window: W): void {
    const at = Math.min(this.#chunkAfter(window.startMs), this.#chunks.length - 1);
    const chunk = this.#chunks[at];
    if (!chunk) return void this.#chunks.push([window]);
    chunk.splice(firstEndingAfter(chunk, window.startMs, endOf), 0, window);
    if (chunk.length > MAX_CHUNK) this.#chunks.splice(at + 1, 0, chunk.splice(MAX_CHUNK / 2));
  }

  remove({ startMs }: W): void {
    const at = this.#chunkAfter(startMs);
    const chunk = this.#chunks[at]!;
    chunk.splice(firstEndingAfter(chunk, startMs, endOf), 1);
    if (chunk.length === 0) this.#chunks.splice(at, 1);
  }

  overlapping({ startMs, endMs }: Window): W[] {
    const found: W[] = [];
    for (let at = this.#chunkAfter(startMs); at < this.#chunks.length; at++) {
      const chunk = this.#chunks[at]!;
      for (let place = firstEndingAfter(chunk, startMs, endOf); place < chunk.length; place++) {
        if (chunk[place]!.startMs >= endMs) return found;
        found.push(chunk[place]!);
      }
    }
    return found;
  }

  #chunkAfter(ms: number): number {
    return firstEndingAfter(this.#chunks, ms, (chunk) => endOf(chunk.at(-1)!));
  }
}

function endOf({ endMs }: Window): number {
  return endMs;
}

function firstEndingAfter<T>(
  items: readonly T[],
  ms: number,
  endMsOf: (item: T) => number,
): number {
  let [from, to] = [0, items.length];
  while (from < to) {
    const middle = (from + to) >> 1;
    if (endMsOf(items[middle]!) <= ms) from = middle + 1;
    else to = middle;
  }
  return from;
}
