import type { Batch } from "../../../src/core/sources/batch.ts";
import type { Source, SourceContext, SourceReader } from "../../../src/graph/connector.ts";
import type { PostgresChange } from "../../../src/postgres.ts";

/** Drives a `postgresChanges` source as a run would, one batch at a time. */
export class TestReader {
  position: unknown;
  readonly reader: SourceReader<PostgresChange>;
  readonly #batches: AsyncIterator<Batch<PostgresChange>>;
  readonly #abort = new AbortController();

  constructor(
    source: Source<PostgresChange>,
    position?: unknown,
    context?: Partial<SourceContext>,
  ) {
    this.reader = source.open({
      id: "changes",
      subtask: 0,
      subtasks: 1,
      positions: new Map([["", position]]),
      signal: this.#abort.signal,
      hasDurableCheckpoints: true,
      ...context,
    }) as SourceReader<PostgresChange>;
    this.#batches = (this.reader as AsyncIterable<Batch<PostgresChange>>)[Symbol.asyncIterator]();
  }

  /** Returns the changes up to the first batch that matches, or until the reader is closed. */
  async until(matches: (batch: Batch<PostgresChange>) => boolean): Promise<PostgresChange[]> {
    const changes: PostgresChange[] = [];
    for (;;) {
      const next = await this.#batches.next();
      if (next.done) return changes;
      this.position = next.value.position;
      changes.push(...next.value.records);
      if (matches(next.value)) return changes;
    }
  }

  /** Returns the next changes, of which there is at least one. */
  some(): Promise<PostgresChange[]> {
    return this.until(({ records }) => records.length > 0);
  }

  /** Returns all changes so far. It relies on `caughtUpAtMs`, so each use tests that too. */
  all(): Promise<PostgresChange[]> {
    const nowMs = Date.now();
    return this.until(({ caughtUpAtMs = 0 }) => caughtUpAtMs > nowMs);
  }

  async checkpoint(): Promise<void> {
    await this.reader.checkpointed?.(new Map([["", this.position]]));
  }

  /** Returns the last position. */
  async close(): Promise<unknown> {
    this.#abort.abort();
    await this.#batches.return?.();
    return this.position;
  }
}
