import { setImmediate } from "node:timers/promises";
import type { Entry, LogPosition } from "@quorate/replication/driver";
import type { Random } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import type { ExploredWrite } from "../explored-algorithm.ts";
import { isSame } from "../is-same.ts";
import type { ExploredDisk, RealStorage } from "./explored-disk.ts";
import { RecordLog } from "./record-log.ts";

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

const DIRECTORY = "/data";
const RANDOM: Random = { next: () => 0.5, fork: () => RANDOM };

/**
 * Repeats a node's disk events on the real storage. After every record, it loads another real
 * storage from what a crash would leave, which must recover the state that the `ExploredDisk`
 * specifies. No write may be reported as durable before that state includes it.
 *
 * @returns The number of recoveries that were checked.
 */
export async function auditStorage(
  createDisk: () => ExploredDisk,
  events: readonly DiskEvent[],
): Promise<number> {
  const audit = new StorageAudit(createDisk);
  for (const event of events) await audit.repeat(event);
  await new StorageAudit(createDisk).overlapWrites(events);
  return audit.recoveries;
}

class StorageAudit {
  recoveries = 0;
  /** The specified states before and after the record that is being stored. Otherwise equal. */
  readonly #before: ExploredDisk;
  readonly #after: ExploredDisk;
  readonly #fileSystem = new MemoryFileSystem();
  /** By directory, in the order in which the storage opens them. */
  #logs = new Map<string, RecordLog>();
  #storage!: RealStorage;
  /** The state that a crash would leave now. */
  #recovered: unknown;
  /** The writes that the storage has not reported as durable. */
  #unconfirmed: ExploredWrite[] = [];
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

  /** Issues all writes up to the first restart together, with the logs' speeds reversed. */
  async overlapWrites(events: readonly DiskEvent[]): Promise<void> {
    await this.#start();
    for (const event of events.slice(1)) {
      if (event.kind === "started") break;
      if (event.kind === "write issued") await this.#persist(event.write);
    }
    while ([...this.#logs.values()].some((log) => log.advance())) await this.#settle();
  }

  get #isUnconfirmed(): boolean {
    return this.#unconfirmed.includes(this.#after.pending[0]!);
  }

  async #start(): Promise<void> {
    this.#logs = this.#crashedLogs();
    this.#unconfirmed = [];
    this.#storage = this.#open(this.#logs);
    this.#requireSpecified(await this.#storage.load());
    for (const log of this.#logs.values()) log.isHeld = true;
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
    if (![...this.#logs.values()].toReversed().some((log) => log.advance())) return false;
    await this.#settle();
    await this.#recover();
    return true;
  }

  async #recover(): Promise<void> {
    this.recoveries++;
    this.#recovered = await this.#open(this.#crashedLogs()).load();
    this.#requireSpecified(this.#recovered);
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

  #crashedLogs(): Map<string, RecordLog> {
    return new Map(Array.from(this.#logs, ([directory, log]) => [directory, log.crashed()]));
  }

  #open(logs: Map<string, RecordLog>): RealStorage {
    const fileSystem = this.#fileSystem;
    const openWal = async ({ directory }: { readonly directory: string }): Promise<never> => {
      if (!logs.has(directory)) {
        logs.set(directory, new RecordLog());
        // The storages look for a segment to detect a lost log.
        await fileSystem.makeDirectory(directory);
        await (await fileSystem.open(`${directory}/1.wal`, { create: "new" })).close();
      }
      return logs.get(directory) as never;
    };
    return this.#after.createStorage({ directory: DIRECTORY, fileSystem, random: RANDOM, openWal });
  }
}

async function* noState(): AsyncGenerator<Uint8Array> {}
