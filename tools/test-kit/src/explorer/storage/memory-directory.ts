import { namesIn, SnapshotStore } from "@quorate/replication/internal";
import type { Random } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import type { ExploredDisk, RealStorage } from "./explored-disk.ts";
import { RecordLog } from "./record-log.ts";

export const RANDOM: Random = { next: () => 0.5, fork: () => RANDOM };
export const LOG = "/data/log";
export const HARD_STATE = "/data/hard-state";
export const SNAPSHOTS = "/data/snapshots";

/** The data directory of a real storage, with a `RecordLog` for each write-ahead log. */
export class MemoryDirectory {
  /** By path, in the order in which the storage opens them. */
  readonly logs = new Map<string, RecordLog>();
  #fileSystem = new MemoryFileSystem();

  open(disk: ExploredDisk, overrides: object = {}): RealStorage {
    const openWal = async ({ directory }: { readonly directory: string }): Promise<never> => {
      if (!this.logs.has(directory)) {
        this.logs.set(directory, new RecordLog());
        // The storages look for a segment to detect a lost log.
        await this.#touch(directory, "1.wal");
      }
      return this.logs.get(directory) as never;
    };
    const fileSystem = this.#fileSystem;
    return disk.createStorage({
      directory: "/data",
      fileSystem,
      random: RANDOM,
      openWal,
      overrides,
    });
  }

  /** Returns what a crash would leave now. It shares all files except the logs. */
  crashed(): MemoryDirectory {
    const copy = new MemoryDirectory();
    copy.#fileSystem = this.#fileSystem;
    for (const [path, log] of this.logs) copy.logs.set(path, log.crashed());
    return copy;
  }

  /** Returns the subdirectories that have files. */
  async parts(): Promise<string[]> {
    const parts: string[] = [];
    for (const part of [HARD_STATE, LOG, SNAPSHOTS])
      if ((await namesIn(part, this.#fileSystem)).length > 0) parts.push(part);
    return parts;
  }

  /** Returns a copy that has only these parts. */
  async only(parts: readonly string[], disk: ExploredDisk): Promise<MemoryDirectory> {
    const copy = new MemoryDirectory();
    for (const part of parts) {
      if (part === SNAPSHOTS) {
        const store = new SnapshotStore(part, copy.#fileSystem);
        await store.load();
        await store.save(disk.snapshot, noState(), disk.members);
        continue;
      }
      for (const name of await this.#fileSystem.list(part)) await copy.#touch(part, name);
      const log = this.logs.get(part);
      if (log) copy.logs.set(part, log.crashed());
    }
    return copy;
  }

  async #touch(directory: string, name: string): Promise<void> {
    await this.#fileSystem.makeDirectory(directory);
    await (await this.#fileSystem.open(`${directory}/${name}`, { create: "new" })).close();
  }
}

/** The body of a snapshot. */
export async function* noState(): AsyncGenerator<Uint8Array> {}
