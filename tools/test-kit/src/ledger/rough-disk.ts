import type { Entry, LogStorage } from "@quorate/replication/internal";
import { type Clock, type File, type FileSystem, FileSystemError } from "@quorate/runtime";

/** Disk faults that the simulator's own fault model does not cover. */
export const TROUBLES = [
  "no room for snapshots",
  "slow snapshots",
  "slow log",
  "cut off after a snapshot",
  "cut off within a snapshot",
] as const;

type Trouble = (typeof TROUBLES)[number] | "hanging log" | "hanging entries";

/** Default delay for each piece of a slow snapshot. */
export const SLOW_SNAPSHOT_MS = 200;
/** The connection is cut after this many pieces of a received snapshot. */
const PIECES_BEFORE_CUT = 3;
/** A read is empty if it races with a compaction. The core then sends a snapshot instead. */
const MAX_EMPTY_READS = 100;
/** Longer than a heartbeat and shorter than an election timeout, so a slow leader stays leader. */
const SLOW_LOG_MS = 300;

/** A disk wrapper that injects temporary faults into either a node's log or its snapshots. */
export class RoughDisk {
  readonly #cutOff: () => void;
  #trouble: Trouble | undefined;
  #slowMs = SLOW_SNAPSHOT_MS;
  #piecesReceived = 0;
  /** The number of snapshot files that were created but not renamed into place. */
  unfinishedSnapshots = 0;

  /**
   * `cutOff` is called to drop the connections of the node, either partway through receiving a
   * snapshot, or after storing one and before acknowledging it.
   */
  constructor(cutOff: () => void) {
    this.#cutOff = cutOff;
  }

  /**
   * Starts a fault. `slowMs` is the delay per snapshot piece; a snapshot has five or more pieces.
   */
  begin(trouble: Trouble, slowMs: number = SLOW_SNAPSHOT_MS): void {
    this.#trouble = trouble;
    this.#slowMs = slowMs;
  }

  calm(): void {
    this.#trouble = undefined;
  }

  /** Wraps `disk` for one process. Delays use that process's clock. */
  mount(disk: FileSystem, clock: Clock): FileSystem {
    return {
      open: async (path, options) => {
        if (isSnapshotFile(path) && options?.create === "new") this.unfinishedSnapshots++;
        return this.#file(path, await disk.open(path, options), clock);
      },
      rename: async (from, to) => {
        await disk.rename(from, to);
        if (isSnapshotFile(from)) this.unfinishedSnapshots--;
        if (isSnapshotFile(from) && this.#trouble === "cut off after a snapshot") this.#cutOff();
      },
      list: (directory) => disk.list(directory),
      remove: (path) => disk.remove(path),
      makeDirectory: (path) => disk.makeDirectory(path),
      syncDirectory: (path) => disk.syncDirectory(path),
    };
  }

  #file(path: string, file: File, clock: Clock): File {
    return {
      read: (into, position) => file.read(into, position),
      write: async (bytes, position) => {
        if (isSnapshotFile(path)) await this.#writeSnapshot(path, clock);
        await file.write(bytes, position);
        if (path.includes(".received-")) this.#received();
      },
      writeDurably: async (bytes, position) => {
        if (this.#trouble === "slow log") await sleep(clock, SLOW_LOG_MS);
        while (this.#trouble === "hanging log") await sleep(clock, SLOW_LOG_MS);
        while (this.#trouble === "hanging entries" && path.includes("/log/"))
          await sleep(clock, SLOW_LOG_MS);
        await file.writeDurably(bytes, position);
      },
      sync: () => file.sync(),
      truncate: (size) => file.truncate(size),
      size: () => file.size(),
      close: () => file.close(),
    };
  }

  #received(): void {
    if (this.#trouble !== "cut off within a snapshot") return;
    if (++this.#piecesReceived % PIECES_BEFORE_CUT === 0) this.#cutOff();
  }

  async #writeSnapshot(path: string, clock: Clock): Promise<void> {
    if (this.#trouble === "slow snapshots") await sleep(clock, this.#slowMs);
    if (this.#trouble !== "no room for snapshots") return;
    throw new FileSystemError("no-space", path, `ENOSPC: no space left for ${path}`);
  }
}

/**
 * Wraps a storage so that, like a real log, it throws when more than `maxBytes` wait for the disk.
 * It also throws for two bugs that a crash exposes only rarely: a write that never waited for the
 * disk, and entries that the core still needs but the storage has dropped.
 */
export function withBoundedLog<Recovered, Write, Proof>(
  storage: LogStorage<Recovered, Write, Proof>,
  maxBytes: number,
  clock: Clock,
): LogStorage<Recovered, Write, Proof> {
  let waiting = 0;
  let emptyReads = 0;
  const read = async (first: number, last: number): Promise<readonly Entry[]> => {
    const entries = await storage.read!(first, last);
    emptyReads = entries.length > 0 ? 0 : emptyReads + 1;
    if (emptyReads > MAX_EMPTY_READS) throw new Error(`entry ${first} is missing from the disk`);
    return entries;
  };
  return {
    snapshots: storage.snapshots,
    ...(storage.storageIds && { storageIds: storage.storageIds }),
    load: () => storage.load(),
    persist: async (write) => {
      const bytes = storage.bytesOf!(write);
      if (waiting > 0 && waiting + bytes > maxBytes) {
        throw new Error(`${waiting} bytes wait for the disk, and ${bytes} more do not fit`);
      }
      waiting += bytes;
      const startMs = clock.now();
      const proof = await storage.persist(write);
      if (bytes > 0 && clock.now() === startMs)
        throw new Error("a write did not wait for the disk");
      waiting -= bytes;
      return proof;
    },
    bytesOf: (write) => storage.bytesOf!(write),
    ...(storage.read && { read }),
    compact: (base) => storage.compact(base),
    close: () => storage.close(),
  };
}

export function isFinishedSnapshot(path: string): boolean {
  return path.includes("/snapshots/snapshot-") && !path.endsWith(".part");
}

function isSnapshotFile(path: string): boolean {
  return path.endsWith(".part");
}

function sleep(clock: Clock, ms: number): Promise<void> {
  return new Promise((resolve) => void clock.setTimer(ms, resolve));
}
