import type { Compare } from "@quorate/kv";
import { blockId, uploadOf } from "../core/entries.ts";
import { type Store, tombstonePrefix } from "../store.ts";
import type { BlockFiles } from "./block-files.ts";

/** Maximum number of blocks that one purge request deletes, so that it responds in time. */
const PURGE_BATCH_BLOCKS = 100;

/**
 * Handles a node's replicas of blocks that have no record. A missing record proves nothing, because
 * the metadata may have been restored from an older backup. Such a replica is deleted only for a
 * tombstone or at an operator's request. Until then it is retained and reported as an orphan.
 *
 * A tombstone is a record that the garbage collector writes for one node. It lists freed blocks,
 * each range as an upload and its first freed block.
 */
export class Reclaimer {
  /** Blocks with a file on this node, but with no record and no upload in progress. */
  readonly orphans: Set<string> = new Set();
  readonly #store: Store;
  readonly #files: BlockFiles;
  readonly #isSameFileSystem: Compare;

  /** @param isSameFileSystem Holds while the store has the identity that the directory belongs to. */
  constructor(store: Store, files: BlockFiles, isSameFileSystem: Compare) {
    this.#store = store;
    this.#files = files;
    this.#isSameFileSystem = isSameFileSystem;
  }

  /** Deletes the replicas that this node's tombstones cover, and then the tombstones. */
  async applyTombstones(signal: AbortSignal): Promise<void> {
    const store = this.#store;
    const prefix = tombstonePrefix(store.dependencies.transport.nodeId);
    for await (const tombstone of store.tombstones.all(prefix)) {
      if (signal.aborted) return;
      for (const [upload, first] of tombstone.value) {
        const from = blockId(upload, first);
        const blocks = this.#files.blocksOf(upload).filter((block) => block >= from);
        if (blocks.length === 0) continue;
        // Evidence: the tombstone, which the collector writes after the grace period. The
        // transaction asserts that it exists and that no record of these blocks contradicts it.
        const isUnused = store.blocks.isEmpty(`${upload}-`, from);
        if (!(await store.commit([this.#isSameFileSystem, tombstone.isSame, isUnused], [])))
          continue;
        for (const block of blocks) await this.#remove(block);
      }
      // A deletion that a power loss undid after this point would leave an orphan.
      await this.#files.syncDirectory();
      await store.commit([], [store.tombstones.remove(tombstone.name)]);
    }
  }

  /** Called for a block that has no record. Reports it as an orphan if it is one. */
  async inspect(block: string): Promise<void> {
    if (this.orphans.has(block) || this.#files.tokensOf(block).length === 0) return;
    if (await this.#isOrphan(block)) this.orphans.add(block);
  }

  /** Deletes a batch of orphans, and returns their number. Returns 0 only if none are left. */
  async purgeOrphans(): Promise<number> {
    let purged = 0;
    for (const block of this.orphans) {
      // Evidence: an operator requested it, and the block is still an orphan.
      if (await this.#isOrphan(block)) {
        await this.#remove(block);
        purged++;
      }
      this.orphans.delete(block);
      if (purged === PURGE_BATCH_BLOCKS) break;
    }
    return purged;
  }

  /** Without its upload record, a writer can no longer record the block. */
  #isOrphan(block: string): Promise<boolean> {
    const { blocks, uploads } = this.#store;
    return this.#store.commit(
      [this.#isSameFileSystem, blocks.isAbsent(block), uploads.isAbsent(uploadOf(block))],
      [],
    );
  }

  async #remove(block: string): Promise<void> {
    for (const token of this.#files.tokensOf(block)) await this.#files.remove({ block, token });
    this.orphans.delete(block);
  }
}
