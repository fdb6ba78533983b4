import { blockId, cut, type Unused } from "../core/entries.ts";
import type { NodeCalls } from "../node-calls.ts";
import type { Row, Store } from "../store.ts";

/** Records that are removed by one transaction. */
const AT_ONCE = 100;

/**
 * Frees what was removed, and what silent writers have left. It goes by how long it has seen a record unchanged, so no
 * two clocks are compared. Each step can be repeated, and several may do them at once.
 */
export class Collector {
  readonly #store: Store;
  readonly #calls: NodeCalls;
  /** The records up to a revision were there at that time. */
  #seen = { revision: 0, atMs: -Infinity };

  constructor(store: Store, calls: NodeCalls) {
    this.#store = store;
    this.#calls = calls;
  }

  /** Does nothing until the time of grace has passed since it last did something. */
  async collect(signal: AbortSignal): Promise<void> {
    const store = this.#store;
    const { clock } = store.world;
    if (clock.now() < this.#seen.atMs + store.options.graceMs) return;
    let { revision } = this.#seen;
    const isDue = (row: Row<unknown>): boolean => {
      signal.throwIfAborted();
      revision = Math.max(revision, row.revision);
      return row.revision <= this.#seen.revision;
    };
    for await (const row of store.uploads.all()) {
      if (isDue(row))
        await store.commit(
          [row.isSame],
          [store.uploads.remove(row.name), ...store.discard({ unused: [[row.name, 0]] })],
        );
    }
    for await (const row of store.trash.all()) {
      if (!isDue(row)) continue;
      await this.#free(row.value.folder, row.value.unused, signal);
      await store.commit([], [store.trash.remove(row.name)]);
    }
    this.#seen = { revision, atMs: clock.now() };
  }

  /** From the leaves up: whoever goes on after a crash finds all that is left. */
  async #free(
    folder: string | undefined,
    unused: readonly Unused[],
    signal: AbortSignal,
  ): Promise<void> {
    const store = this.#store;
    signal.throwIfAborted();
    for (const [upload, first] of unused) {
      for await (const rows of inBatches(store.blocks.all(`${upload}-`, blockId(upload, first)))) {
        await store.commit(
          [],
          rows.map(({ name }) => store.blocks.remove(name)),
        );
        const holders = rows.flatMap(({ value }) => value.copies.map(({ node }) => node));
        this.#calls.hint(
          holders,
          rows.map(({ name }) => name),
        );
      }
    }
    if (folder === undefined) return;
    for await (const rows of inBatches(store.entries.all(`${folder}/`))) {
      for (const { value } of rows)
        await this.#free(
          value.kind === "folder" ? value.id : undefined,
          cut(value.pieces, 0).unused,
          signal,
        );
      await store.commit(
        [],
        rows.map(({ name }) => store.entries.remove(name)),
      );
    }
  }
}

async function* inBatches<T>(items: AsyncIterable<T>): AsyncGenerator<T[]> {
  const batch: T[] = [];
  for await (const item of items) if (batch.push(item) === AT_ONCE) yield batch.splice(0);
  if (batch.length > 0) yield batch;
}
