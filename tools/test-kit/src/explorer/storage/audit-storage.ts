import { setImmediate } from "node:timers/promises";
import type { Entry } from "@quorate/replication/internal";
import type { LogPosition } from "@quorate/replication/driver";
import type { ExploredWrite } from "../explored-algorithm.ts";
import { isSame } from "../is-same.ts";
import type { ExploredDisk, RealStorage } from "./explored-disk.ts";
import { auditDirectory } from "./audit-directory.ts";
import { MemoryDirectory, noState, RANDOM } from "./memory-directory.ts";

/** Something that has happened to a node's disk. */
export type DiskEvent =
  | { readonly kind: "started" | "record stored" | "write completed" }
  | { readonly kind: "write issued"; readonly write: ExploredWrite }
  | {
      readonly kind: "snapshot stored";
      readonly last: LogPosition;
      readonly members: Uint8Array | undefined;
    }
  | { readonly kind: "compacted"; readonly base: LogPosition }
  | { readonly kind: "read"; readonly first: number; readonly entries: readonly Entry[] };

/**
 * Repeats a node's disk events on the real storage. After every record, it loads another real
 * storage from what a crash would leave, which must recover the state that the `ExploredDisk`
 * specifies. No write may be reported as durable before that state includes it.
 *
 * @returns The number of recoveries that were checked.
 */
export async function auditStorage(
  id: string,
  createDisk: () => ExploredDisk,
  events: readonly DiskEvent[],
): Promise<number> {
  const audit = new StorageAudit(createDisk);
  for (const event of events) await audit.repeat(event);
  await audit.finish(id);
  await new StorageAudit(createDisk).finish(id); // An unused directory has an owner too.
  await new StorageAudit(createDisk).overlapWrites(events);
  return audit.recoveries;
}

class StorageAudit {
  recoveries = 0;
  /** The specified states before and after the record that is being stored. Otherwise equal. */
  readonly #before: ExploredDisk;
  readonly #after: ExploredDisk;
  #directory = new MemoryDirectory();
  #storage!: RealStorage;
  /** The state that a crash would leave now. */
  #recovered: unknown;
  /** The writes that the storage has not reported as durable. */
  #unconfirmed: ExploredWrite[] = [];
  /** The storage IDs of other nodes. One more is recorded at each start. */
  readonly #storageIds = new Map<string, number>();
  #failure: unknown;

  constructor(createDisk: () => ExploredDisk) {
    this.#before = createDisk();
    this.#after = createDisk();
  }

  async repeat(event: DiskEvent): Promise<void> {
    const disks = [this.#before, this.#after];
    switch (event.kind) {
      case "started":
        for (const disk of disks) disk.start(RANDOM);
        await this.#start();
        return this.#recover();
      case "write issued":
        for (const disk of disks) disk.pending.push(event.write);
        return this.#persist(event.write);
      case "record stored":
        return void (await this.#storeRecord());
      case "write completed":
        while (await this.#storeRecord());
        while (this.#isUnconfirmed) {
          if (!(await this.#advance())) throw new Error("the storage never completes a write");
        }
        for (const disk of disks) disk.storeWrite();
        return this.#checkIfIdle();
      case "snapshot stored":
        for (const disk of disks) disk.storeSnapshot(event.last, event.members);
        await this.#storage.snapshots.save(event.last, noState(), event.members);
        return this.#recover();
      case "compacted":
        await this.#begin(this.#storage.compact(event.base));
        return this.#checkIfIdle();
      case "read": {
        const { first, entries } = event;
        const found = await this.#storage.read!(first, first + entries.length - 1);
        if (found.length === 0 && first <= this.#after.snapshot.index) return;
        if (!isSame(found, entries))
          throw new Error(`the storage reads wrong entries from ${first}`);
      }
    }
  }

  /** Restarts the storage, and audits the directory that it leaves. */
  async finish(id: string): Promise<void> {
    await this.repeat({ kind: "started" });
    await auditDirectory(id, this.#after, this.#directory);
  }

  /** Issues all writes up to the first restart together, with the logs' speeds reversed. */
  async overlapWrites(events: readonly DiskEvent[]): Promise<void> {
    await this.#start();
    for (const event of events.slice(1)) {
      if (event.kind === "started") break;
      if (event.kind === "write issued") await this.#persist(event.write);
    }
    while ([...this.#directory.logs.values()].some((log) => log.advance())) await this.#settle();
  }

  get #isUnconfirmed(): boolean {
    return this.#unconfirmed.includes(this.#after.pending[0]!);
  }

  async #start(): Promise<void> {
    this.#directory = this.#directory.crashed();
    this.#unconfirmed = [];
    this.#storage = this.#directory.open(this.#after);
    this.#requireSpecified(await this.#storage.load());
    const storageId = this.#storageIds.size + 1;
    this.#storageIds.set(`peer${storageId}`, storageId);
    await this.#storage.storageIds!.note(`peer${storageId}`, storageId);
    this.#requireStorageIds(this.#storage);
    for (const log of this.#directory.logs.values()) log.isHeld = true;
  }

  #persist(write: ExploredWrite): Promise<void> {
    this.#unconfirmed.push(write);
    const confirm = (): void => {
      if (this.#unconfirmed.shift() !== write)
        throw new Error("the storage reports a write as durable before an earlier one");
    };
    return this.#begin(this.#storage.persist(write).then(confirm));
  }

  /** Returns false if the oldest write has no further record. */
  async #storeRecord(): Promise<boolean> {
    if (!this.#after.storeRecord()) return false;
    for (let part; (part = this.#after.mismatchIn(this.#recovered));) {
      if (!this.#isUnconfirmed || !(await this.#advance())) {
        throw new Error(`the storage has finished a write, but would not recover its ${part}`);
      }
    }
    this.#before.storeRecord();
    return true;
  }

  /** Once no write is pending, finishes any compaction and reads the log back. */
  async #checkIfIdle(): Promise<void> {
    const disk = this.#after;
    if (disk.pending.length > 0) return;
    while (await this.#advance());
    const first = disk.snapshot.index + 1;
    const entries: Entry[] = [];
    for (let entry; (entry = disk.entryAt(first + entries.length));) entries.push(entry);
    if (entries.length > 0) await this.repeat({ kind: "read", first, entries });
  }

  /** The log that was opened last is the fastest, so that entries overtake a term if they can. */
  async #advance(): Promise<boolean> {
    if (![...this.#directory.logs.values()].toReversed().some((log) => log.advance())) return false;
    await this.#settle();
    await this.#recover();
    return true;
  }

  async #recover(): Promise<void> {
    this.recoveries++;
    const storage = this.#directory.crashed().open(this.#after);
    this.#recovered = await storage.load();
    this.#requireStorageIds(storage);
    this.#requireSpecified(this.#recovered);
  }

  #requireStorageIds({ storageIds }: RealStorage): void {
    for (const [node, storageId] of this.#storageIds) {
      if (storageIds!.known.get(node) !== storageId)
        throw new Error("the storage forgets a storage ID");
    }
  }

  #requireSpecified(recovered: unknown): void {
    const part = this.#after.mismatchIn(recovered) && this.#before.mismatchIn(recovered);
    if (part)
      throw new Error(`after a crash between two records, the storage recovers the wrong ${part}`);
  }

  #begin(work: Promise<void>): Promise<void> {
    work.catch((error: unknown) => (this.#failure ??= error));
    return this.#settle();
  }

  /** Lets the storage run until it waits for a record. */
  async #settle(): Promise<void> {
    await setImmediate();
    if (this.#failure) throw this.#failure;
  }
}
