import type { Batch } from "../../core/sources/batch.ts";
import { splitName } from "./own-partitions.ts";
import {
  type Fetched,
  isAtEnd,
  type PartitionCursor,
  type PartitionReader,
} from "./partition-reader.ts";

/**
 * Keeps `hasMore` of every partition current, so that only one that is known to be caught up can
 * become idle. A partition starts with `hasMore`, until its leader has responded.
 */
export class BacklogReports {
  readonly #reader: PartitionReader;
  /** The partitions whose last batch had no `hasMore`. */
  readonly #caughtUp = new Set<PartitionCursor>();

  constructor(reader: PartitionReader) {
    this.#reader = reader;
  }

  /** Yields the empty batches that precede the records of a response. */
  *before(
    fetched: readonly Fetched[],
    cursors: readonly PartitionCursor[],
  ): Generator<Batch<never>> {
    yield* backlogs(fetched.filter(({ cursor }) => this.#caughtUp.has(cursor)));
    const responses = new Map(fetched.map((one) => [one.cursor, one]));
    for (const cursor of cursors) {
      const response = responses.get(cursor);
      const hadMore = !this.#caughtUp.has(cursor);
      const hasMore = response ? response.hasMore === true : this.#reader.mayHaveMore(cursor);
      if (hasMore) this.#caughtUp.delete(cursor);
      else this.#caughtUp.add(cursor);
      if (response || hasMore === hadMore || isAtEnd(cursor)) continue;
      yield { records: [], split: splitName(cursor), position: Number(cursor.offset), hasMore };
    }
  }
}

/** Marks the partitions whose records have been fetched, but not yielded. */
export function* backlogs(fetched: Iterable<Fetched>): Generator<Batch<never>> {
  for (const { cursor, fromOffset, batches, dropped } of fetched) {
    // A position after lost offsets must come with their count.
    if (batches.length === 0 || dropped) continue;
    yield { records: [], split: splitName(cursor), position: Number(fromOffset), hasMore: true };
  }
}
