import type { ObjectStore } from "@quorate/runtime";
import { type BackupPart, discard, exportBackup } from "../backup/export-backup.ts";
import { importBackup } from "../backup/import-backup.ts";
import { hashOfKeys } from "../backup/live-hash.ts";
import { MemoryEngine } from "../engine/memory-engine.ts";
import { KvError } from "../kv-error.ts";
import type { Store } from "../store/store.ts";
import { type ArchivedPart, nameOf, type PartMetadata, partsIn } from "./archived-part.ts";
import { Chains } from "./chains.ts";
import { readChain } from "./read-chain.ts";

/** Lists, stores and merges the parts of one store in an object store. */
export class PartStorage {
  readonly objects: ObjectStore;
  readonly #store: string | undefined;

  constructor(objects: ObjectStore, store: string | undefined) {
    this.objects = objects;
    this.#store = store;
  }

  /** Lists the store's parts in creation order. */
  async list(): Promise<readonly ArchivedPart[]> {
    return partsIn(await this.objects.list()).filter(({ store }) => store === this.#store);
  }

  /** Stores an exported part. The part is released even if this fails. */
  async put(
    part: BackupPart,
    placement: Pick<PartMetadata, "history" | "writer" | "madeAtMs" | "after" | "stateHash">,
    onProgress?: (bytes: number, about: number) => void,
  ): Promise<ArchivedPart> {
    const { fromRevision, revision, mark, storeId } = part;
    const metadata = { ...placement, store: this.#store, storeId, fromRevision, revision, mark };
    const progress = { isStarted: false, bytes: 0 };
    async function* counted(): AsyncGenerator<Uint8Array> {
      progress.isStarted = true;
      for await (const chunk of part) {
        yield chunk;
        progress.bytes += chunk.length;
        onProgress?.(progress.bytes, part.aboutBytes);
      }
    }
    try {
      const name = nameOf(metadata);
      await this.objects.put(name, counted());
      return { ...metadata, name, bytes: progress.bytes };
    } catch (error) {
      if (!progress.isStarted) await discard(part).catch(() => {});
      throw error;
    }
  }

  /** Restores the state at the end of `chain` into memory, without its history. */
  async load(all: readonly ArchivedPart[], chain: readonly ArchivedPart[]): Promise<Store> {
    const last = chain.at(-1);
    if (!last) throw new KvError("wrong-part", "a restore needs at least a full part");
    const { history, revision, madeAtMs } = last;
    const backup = { history, revision, madeAtMs, parts: chain };
    const { result } = await readChain(this.objects, all, backup, (parts) =>
      importBackup(new MemoryEngine(), parts, { keepHistory: false }),
    );
    return result;
  }

  /**
   * Merges the newest chain into a full part. Returns undefined if it already is a single part.
   *
   * @param history The history to consolidate. The default is the newest.
   */
  async consolidate(history?: string): Promise<ArchivedPart | undefined> {
    const parts = await this.list();
    const chains = new Chains(parts);
    const last = newestRestorable(parts, chains, history);
    const chain = last ? chains.to(last, last.revision) : [];
    if (!last || chain.length < 2) return undefined;
    const store = await this.load(parts, chain);
    // `prune` removes the chain in favor of this part, so it must have the store's exact state.
    const stateHash = hashOfKeys(store);
    if (stateHash !== (last.stateHash ?? stateHash)) {
      const problem = `the parts up to ${last.name} do not add up to the state of the store`;
      throw new KvError("corrupt", `${problem}; make a full backup`);
    }
    const { writer, madeAtMs } = last;
    const placement = { history: last.history, writer, madeAtMs, after: undefined, stateHash };
    return this.put(exportBackup(store, 0, store.storeId), placement);
  }
}

/** Returns the newest part with a complete chain, in `history` if that is given. */
export function newestRestorable(
  parts: readonly ArchivedPart[],
  chains: Chains,
  history?: string,
): ArchivedPart | undefined {
  return parts.findLast((part) => chains.has(part) && part.history === (history ?? part.history));
}
