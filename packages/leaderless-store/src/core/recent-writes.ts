import { type Context, covers, type Dot, join, NO_CONTEXT } from "./versions.ts";

/** A write and its key, as stored. */
export type RecentWrite = readonly [key: string, ...dot: Dot];

const CHUNK_WRITES = 1_024;

/**
 * An index from dots to keys, for the writes that a peer may still need. Each actor's writes are
 * grouped in chunks of consecutive counters, so no operation visits the whole index.
 */
export class RecentWrites {
  /** The key of each write, by actor, then by the first counter of its chunk, then by counter. */
  readonly #actors = new Map<string, Map<number, Map<number, string>>>();
  #forgotten = NO_CONTEXT;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /**
   * Writes up to this context may be absent from the index. A peer that is missing one of them
   * needs a full copy of all keys.
   */
  get forgotten(): Context {
    return this.#forgotten;
  }

  add(key: string, dot: Dot): void {
    if (covers(this.#forgotten, dot)) return;
    const [actor, counter] = dot;
    const chunks = this.#actors.getOrInsertComputed(actor, () => new Map());
    const first = counter - (counter % CHUNK_WRITES);
    const chunk = chunks.getOrInsertComputed(first, () => new Map());
    if (!chunk.has(counter)) this.#size++;
    chunk.set(counter, key);
  }

  /** Iterates over the writes that `upTo` does not cover, each actor's oldest chunk first. */
  *after(upTo: Context): Generator<RecentWrite> {
    for (const [actor, chunks] of Array.from(this.#actors)) {
      const last = upTo[actor] ?? 0;
      for (const [first, chunk] of [...chunks].toSorted(([a], [b]) => a - b)) {
        if (first + CHUNK_WRITES <= last) continue;
        for (const [counter, key] of chunk) if (counter > last) yield [key, actor, counter];
      }
    }
  }

  /** Removes writes from the index. `forgotten` records that, so no peer silently misses them. */
  forget(upTo: Context): void {
    this.#forgotten = join(this.#forgotten, upTo);
    for (const [actor, chunks] of this.#actors) {
      const last = upTo[actor] ?? 0;
      for (const [first, chunk] of chunks) {
        if (first > last) continue;
        this.#size -= chunk.size;
        if (first + CHUNK_WRITES <= last) chunk.clear();
        for (const counter of chunk.keys()) if (counter <= last) chunk.delete(counter);
        this.#size += chunk.size;
        if (chunk.size === 0) chunks.delete(first);
      }
      if (chunks.size === 0) this.#actors.delete(actor);
    }
  }

  /**
   * Forgets the oldest writes until at most `maxSize` remain. Writes after a gap in `clock` stay,
   * because a full copy does not mark them as seen and the peer would request one copy after
   * another.
   */
  trim(maxSize: number, clock: Context): void {
    for (const [actor, chunks] of this.#actors) {
      while (this.#size > maxSize && chunks.size > 0) {
        const before = this.#size;
        const chunkEnd = Math.min(...chunks.keys()) + CHUNK_WRITES - 1;
        this.forget({ [actor]: Math.min(chunkEnd, clock[actor] ?? 0) });
        if (this.#size === before) break;
      }
    }
  }
}
