import type { Entry, LogPosition } from "../core/entry.ts";
import type { Births } from "./admission.ts";
import type { NodeOptions } from "./node-options.ts";
import type { SnapshotStore } from "./snapshot-store.ts";

/** The entries that a node has, after `base`. */
export interface StoredLog {
  readonly base: LogPosition;
  readonly lastIndex: number;
  /** The entries `from` to `to`, both included; all that there are of them. */
  slice(from: number, to: number): readonly Entry[];
}

/**
 * The option's value or default, where applied entries may leave the memory since they can be read again.
 *
 * @internal
 */
export function bytesInMemory(
  storage: Pick<LogStorage<unknown, never, unknown>, "read">,
  { maxLogBytesInMemory = 16 * 1024 * 1024 }: Pick<NodeOptions, "maxLogBytesInMemory">,
): number {
  return storage.read ? maxLogBytesInMemory : Number.POSITIVE_INFINITY;
}

/** Where a node keeps what must survive a crash: `Recovered` is what it finds, `Proof` that of a write. */
export interface LogStorage<Recovered, Write, Proof> {
  readonly snapshots: SnapshotStore;
  /** Without it, a node that has lost its data is not noticed, unless its algorithm does. */
  readonly births?: Births;
  /** Reads what is there; to be called once, before anything else. */
  load(): Promise<Recovered>;
  /**
   * Makes a write durable and resolves to the proof of it. Calls take effect in their order, also when
   * they do not wait for each other.
   *
   * A rejection is final: the node stops and never writes here again.
   */
  persist(write: Write): Promise<Proof>;
  /**
   * About how many bytes a write takes on disk. By it, a leader whose disk is slower than its followers'
   * takes no proposals while more than `maxUncommittedBytes` wait for it.
   */
  bytesOf?(write: Write): number;
  /**
   * Durable entries, both ends included; none when they were compacted meanwhile. Without it, the whole
   * log since the last snapshot stays in memory.
   */
  read?(first: number, last: number): Promise<readonly Entry[]>;
  /** What stands before `base` will not be asked for again. */
  compact(base: LogPosition): Promise<void>;
  close(): Promise<void>;
}
