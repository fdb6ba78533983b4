import { rmdir } from "node:fs/promises";
import { Entries, type Entry, type Persisted, SnapshotStore } from "@quorate/replication/internal";
import type { LogPosition } from "@quorate/replication/driver";
import type { FileSystem } from "@quorate/runtime";
import { ifExists, usesSystemPaths } from "@quorate/runtime/internal";
import type { Write } from "../core/persistence.ts";
import type { RecoveredState } from "../core/server.ts";
import { type HardStateRecord, RecordedStorageIds } from "../storage/hard-state-record.ts";
import type { RaftStorage } from "../storage/raft-storage.ts";
import { recover, requireOwn } from "../storage/recovered-state.ts";
import type { SharedLog } from "./shared-log.ts";

const NO_ENTRIES = { resetTo: undefined, firstIndex: 0, entries: Entries.NONE } as const;

/** Storage of one group: snapshots in its own directory, and everything else in the shared log. */
export class SharedStorage implements RaftStorage {
  readonly snapshots: SnapshotStore;
  readonly storageIds: RecordedStorageIds = new RecordedStorageIds((births) => {
    this.#hardState = { ...this.#hardState, births };
    return this.#log.append(this.#owner.group, NO_ENTRIES, this.#hardState);
  });
  readonly #owner: SharedStorageOptions;
  readonly #log: SharedLog;
  #hardState!: HardStateRecord;

  constructor(options: SharedStorageOptions, log: SharedLog, fileSystem: FileSystem) {
    this.#owner = options;
    this.#log = log;
    this.snapshots = new SnapshotStore(options.directory, fileSystem);
  }

  get dataLocation(): string {
    const { hostDirectory, group } = this.#owner;
    return `${hostDirectory ?? "the host's directory"} (or only the group ${group}, with deleteGroup)`;
  }

  async load(): Promise<RecoveredState> {
    const { group, whenFree } = this.#owner;
    await whenFree?.();
    await this.snapshots.load();
    const records = await this.#log.load(group);
    requireOwn(records.hardState, this.#owner);
    const { state, hardState, hasOldLog } = await recover(records, this.snapshots, this.#owner);
    this.#hardState = hardState;
    this.storageIds.load(hardState);
    const resetTo = hasOldLog ? state.snapshot : undefined;
    if (hasOldLog || !records.hardState) {
      await this.#log.append(group, { ...NO_ENTRIES, resetTo }, hardState);
    }
    return state;
  }

  async persist(write: Write): Promise<Persisted> {
    if (write.hardState) this.#hardState = { ...this.#hardState, ...write.hardState };
    await this.#log.append(this.#owner.group, write, write.hardState && this.#hardState);
    return write.persisted();
  }

  bytesOf({ entries }: Write): number {
    return entries.bytesOnDisk;
  }

  read(first: number, last: number): Promise<readonly Entry[]> {
    return this.#log.read(this.#owner.group, first, last);
  }

  async compact(base: LogPosition): Promise<void> {
    // Keep the base entry, because it records the base's term.
    this.#log.dropBefore(this.#owner.group, base.index);
  }

  async close(): Promise<void> {}
}

export interface SharedStorageOptions {
  readonly group: string;
  readonly nodeId: string;
  readonly voters: readonly string[];
  /** Directory of the group's snapshots. */
  readonly directory: string;
  /** Directory of the host, for error messages. */
  readonly hostDirectory?: string;
  /** Awaited before loading. Resolves once nothing else uses the group's data. */
  readonly whenFree?: () => Promise<void>;
}

/** Durably removes a group's snapshot files, and on a real disk tries to remove their directory. */
export async function removeSnapshots(directory: string, fileSystem: FileSystem): Promise<void> {
  const names = await ifExists(fileSystem.list(directory));
  if (!names) return;
  for (const name of names) {
    if (name.startsWith("snapshot-")) await fileSystem.remove(`${directory}/${name}`);
  }
  await fileSystem.syncDirectory(directory);
  // A directory that stays, for example because it has other files, does not affect a later group.
  if (usesSystemPaths(fileSystem)) await rmdir(directory).catch(() => {});
}
