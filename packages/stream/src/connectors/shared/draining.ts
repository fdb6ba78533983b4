import type { Batch } from "../../core/sources/batch.ts";
import type { SourceReader } from "../../graph/connector.ts";

/**
 * Creates a reader with `SourceReader.drain`.
 *
 * @param batches Once `draining` aborts, it must yield the input that it has taken, and return.
 * @param canResume Whether the input after a position can be read again, which needs no draining.
 */
export function drainingReader<T>(
  batches: (draining: AbortSignal) => AsyncGenerator<Batch<T>>,
  canResume: (position: unknown) => boolean = () => false,
): AsyncGenerator<Batch<T>> & SourceReader<T> {
  const draining = new AbortController();
  const drain = (positions: ReadonlyMap<string, unknown>): boolean => {
    if (!canResume(positions.get(""))) draining.abort();
    return draining.signal.aborted;
  };
  return Object.assign(batches(draining.signal), { drain });
}
