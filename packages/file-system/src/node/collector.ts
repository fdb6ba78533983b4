import type { Operation } from "@quorate/kv";
import { blockId, cut, type Unused } from "../core/entries.ts";
import { DfsError } from "../dfs-error.ts";
import type { NodeCalls } from "../node-calls.ts";
import { type Row, type Store, tombstonePrefix, type Trash } from "../store.ts";

/** Maximum number of records that one transaction writes or removes. */
const BATCH_RECORDS = 100;

/**
 * The garbage collector of the metadata. It aborts uploads whose writers have stopped renewing
 * them, frees the records that trash refers to, and writes the tombstones that let nodes delete the
 * replicas. A trash record is written by the transaction that makes data unreachable, and names
 * that data: unused blocks, or a removed directory.
 *
 * It runs in passes at least `graceMs` apart, and acts only on records that the previous pass saw
 * unchanged, so it never compares the clocks of two machines. Every step is idempotent, and several
 * nodes may collect concurrently.
 */
export class Collector {
  readonly #store: Store;
  readonly #calls: NodeCalls;
  #lastPassAtMs = -Infinity;
  /** The revision of each upload record in the previous pass. */
  #uploads = new Map<string, number>();
  /** The newest trash record that the previous pass left. */
  #newestTrash: Row<Trash> | undefined;

  constructor(store: Store, calls: NodeCalls) {
    this.#store = store;
    this.#calls = calls;
  }

  /** Runs a pass, unless the previous one finished less than `graceMs` ago. */
  async collect(signal: AbortSignal): Promise<void> {
    const { clock } = this.#store.dependencies;
    if (clock.now() < this.#lastPassAtMs + this.#store.options.graceMs) return;
    const uploads = await this.#abortStaleUploads(signal);
    this.#newestTrash = await this.#emptyTrash(signal);
    this.#uploads = uploads;
    this.#lastPassAtMs = clock.now();
  }

  /** Returns the revisions of the remaining uploads. */
  async #abortStaleUploads(signal: AbortSignal): Promise<Map<string, number>> {
    const store = this.#store;
    const remaining = new Map<string, number>();
    for await (const { name, revision, isSame } of store.uploads.all()) {
      signal.throwIfAborted();
      if (this.#uploads.get(name) !== revision) {
        remaining.set(name, revision);
        continue;
      }
      // Evidence: the record was not renewed for a grace period. Publishing requires the record,
      // so after this transaction no file can ever refer to the upload.
      // Its blocks are therefore unused, from block 0 on.
      const trash = store.discard({ unused: [[name, 0]] });
      await store.commit([isSame], [store.uploads.remove(name), ...trash]);
    }
    return remaining;
  }

  /** Frees the trash that has outlasted the grace period, and returns the newest record left. */
  async #emptyTrash(signal: AbortSignal): Promise<Row<Trash> | undefined> {
    const store = this.#store;
    const dueRevision = await this.#dueRevision();
    let newest: Row<Trash> | undefined;
    for await (const row of store.trash.all()) {
      signal.throwIfAborted();
      if (row.revision > dueRevision) {
        if (row.revision > (newest?.revision ?? 0)) newest = row;
        continue;
      }
      await this.#freeBlocks(row, row.value.unused, signal);
      if (row.value.folder) await this.#freeDirectory(row, row.value.folder, signal);
      await store.commit([], [store.trash.remove(row.name)]);
    }
    // Prompt all nodes to process their tombstones now, instead of at their next scan.
    if (dueRevision > 0) this.#calls.hint(await this.#nodeNames(), []);
    return newest;
  }

  /**
   * Returns the revision up to which trash is at least a grace period old. Revisions can restart
   * lower when the metadata is restored, so the record that defines the limit must still exist.
   */
  async #dueRevision(): Promise<number> {
    const seen = this.#newestTrash;
    if (!seen) return 0;
    const { revision } = await this.#store.trash.get(seen.name);
    return revision === seen.revision ? revision : 0;
  }

  /** Works from the leaves up, so that a pass after a crash can still reach everything left. */
  async #freeDirectory(trash: Row<Trash>, id: string, signal: AbortSignal): Promise<void> {
    const { entries } = this.#store;
    for await (const rows of inBatches(entries.all(`${id}/`))) {
      signal.throwIfAborted();
      for (const { value } of rows)
        if (value.kind === "folder") await this.#freeDirectory(trash, value.id, signal);
      // Truncating a file to length 0 yields all of its blocks.
      const unused = rows.flatMap(({ value }) => cut(value.pieces, 0).unused);
      await this.#freeBlocks(trash, unused, signal);
      const removals = rows.map(({ name }) => entries.remove(name));
      await this.#commit(trash, removals);
    }
  }

  async #freeBlocks(trash: Row<Trash>, all: readonly Unused[], signal: AbortSignal): Promise<void> {
    const store = this.#store;
    for await (const unused of inBatches(all)) {
      for (const [upload, first] of unused) {
        signal.throwIfAborted();
        const records = store.blocks.all(`${upload}-`, blockId(upload, first));
        for await (const rows of inBatches(records)) {
          const removals = rows.map(({ name }) => store.blocks.remove(name));
          await this.#commit(trash, removals);
        }
      }
      // Every node gets a tombstone, because any node may have a replica that was never recorded.
      for await (const nodes of inBatches(await this.#nodeNames())) {
        const id = store.randomId();
        const writes = nodes.map((node) =>
          store.tombstones.put(tombstonePrefix(node) + id, unused),
        );
        await this.#commit(trash, writes);
      }
    }
  }

  /**
   * Evidence for everything that a pass frees: the trash record, which was written by the
   * transaction that made the data unreachable. Each write asserts that the record still exists.
   */
  async #commit(trash: Row<Trash>, writes: readonly Operation[]): Promise<void> {
    if (await this.#store.commit([trash.isSame], writes)) return;
    throw new DfsError("unavailable", `another node has collected the trash record ${trash.name}`);
  }

  async #nodeNames(): Promise<string[]> {
    const names: string[] = [];
    for await (const { name } of this.#store.nodes.all()) names.push(name);
    return names;
  }
}

async function* inBatches<T>(items: AsyncIterable<T> | Iterable<T>): AsyncGenerator<T[]> {
  const batch: T[] = [];
  for await (const item of items) if (batch.push(item) === BATCH_RECORDS) yield batch.splice(0);
  if (batch.length > 0) yield batch;
}
