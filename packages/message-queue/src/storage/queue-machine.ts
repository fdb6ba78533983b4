import type { Committed, DurableState, StateMachine } from "@quorate/replication";
import { newerVersionError } from "@quorate/replication/internal";
import { type Clock, type FileSystem, makeDurableDirectory } from "@quorate/runtime";
import { serialQueue } from "@quorate/runtime/internal";
import { COMMAND_VERSIONS, LAST_UNAGREED_VERSION } from "../core/command-versions.ts";
import * as commands from "../core/commands.ts";
import type { GroupJob } from "../core/job-leases.ts";
import { recordKeys } from "../core/message-keys.ts";
import {
  COMMAND_VERSION,
  emptyState,
  type PartitionKey,
  partitionOf,
  type QueueState,
  stableOf,
  type Step,
} from "../core/state.ts";
import { captureForPacking, errorResponseOf, pack, unpack, unpackInSteps } from "../packing.ts";
import { QueueError } from "../queue-error.ts";
import { type Checkpoint, CheckpointFile, FORMAT } from "./checkpoint-file.ts";
import { type DiskAlarms, PUBLISHING } from "./disk-alarms.ts";
import { PartitionLog, type StoredLog, withoutSegmentsBefore } from "./partition-log.ts";
import type { Reserve } from "./reserve.ts";
import { batchAt, inBlocks, isNoSpace, type Segment, SegmentFiles } from "./segments.ts";
import { readSnapshot, writeSnapshot } from "./snapshot.ts";

export type Commands = typeof commands;

/** A command as it is stored in the log. */
type Command = readonly [
  name: keyof Commands,
  atMs: number,
  argument: { readonly group?: string },
  /** The version that decides the command's effect. */
  version?: number,
  /** The highest version that the proposing node knew. */
  proposerVersion?: number,
];

/** The state, with the versions that the log's entries have recorded in it. */
interface VersionedState extends QueueState {
  /** The highest version that all nodes were found to know. */
  agreedVersion?: number;
  /** The `proposerVersion` of the command that first used the queue. */
  firstVersion?: number;
}

/** Returns the log entry of a command. */
export function packCommand(
  name: keyof Commands,
  atMs: number,
  argument: unknown,
  version: number,
): Uint8Array {
  return pack([name, atMs, argument, version, COMMAND_VERSION]);
}

export interface MachineOptions {
  readonly directory: string;
  readonly segmentBytes: number;
  readonly fileSystem: FileSystem;
  readonly clock: Clock;
  readonly reserve: Reserve;
  readonly alarms: DiskAlarms;
}

/** Partitions that are written concurrently. Node.js has four I/O threads, and the log needs one. */
const WRITERS = 3;
/** Above this size of batches in memory, publishing waits until checkpoints have caught up. */
const MAX_UNWRITTEN_BYTES = 256 * 1_024 * 1_024;

/**
 * The state and the messages of one node. Commands change only memory. A checkpoint moves messages
 * to their segments and then replaces the checkpoint file. After a crash, the node loads the last
 * checkpoint and replays the log from there.
 */
export class QueueMachine implements StateMachine {
  readonly concurrentSnapshots: boolean = true;
  /** @internal */
  readonly borrowsCommands?: boolean = true;
  state: VersionedState = emptyState();
  /** Size of the batches that are waiting for a checkpoint. */
  unwrittenBytes = 0;
  /** Increases whenever the state may have changed. */
  revision = 0;
  /** Called with the key of each partition and the name of each group that a command changes. */
  onChange: (subject: string) => void = () => {};
  /** Called when `buryJob` or `cancelJob` may have ended a job, before `onChange`. */
  onJobEnd: (job: GroupJob) => void = () => {};
  /** See `Step.onReplaced`. */
  onReplaced: (key: PartitionKey, offset: number) => void = () => {};
  /** Called when the segments cannot be read for a snapshot. */
  onUnreadable: (error: unknown) => void = () => {};
  readonly options: MachineOptions;
  readonly durable: DurableState;
  readonly #files: SegmentFiles;
  readonly #checkpointFile: CheckpointFile;
  /** The values of `durable`, which the replicated log stores with each checkpoint. */
  #notes = new Map<string, Uint8Array>();
  #logs = new Map<PartitionKey, PartitionLog>();
  /**
   * Whether a checkpoint is needed. `apply` need not set it, because the replicated log records its
   * last applied index through `durable.set`.
   */
  #hasChanged = false;
  /** Whether a command has deleted messages since the last attempt to free their space. */
  #hasDeleted = false;
  /** Number of snapshots that are being read. No segment is removed until they finish. */
  #snapshots = 0;
  readonly #enqueue = serialQueue();
  /** Set when a checkpoint fails with the files in an unknown state. No write follows it. */
  #failure: unknown;
  /** The flushes that are waiting for a checkpoint, which on a full disk can take long. */
  readonly #blockedFlushes: { resolve(): void; reject(error: unknown): void }[] = [];

  private constructor(options: MachineOptions) {
    const { fileSystem, directory, reserve } = options;
    this.options = options;
    this.durable = {
      stateDirectory: directory,
      batch: (run) => run(),
      flush: () => this.#flush(),
      get: (name) => this.#notes.get(name),
      set: (name, value) => {
        this.#notes.set(name, value);
        this.#hasChanged = true;
      },
      delete: (name) => void this.#notes.delete(name),
      startingWith: (prefix) => [...this.#notes].filter(([name]) => name.startsWith(prefix)),
    };
    this.#files = new SegmentFiles(fileSystem, directory);
    this.#checkpointFile = new CheckpointFile(reserve.fileSystemFor("checkpoint"), directory);
  }

  /** @throws {QueueError} `damaged`. */
  static async open(options: MachineOptions): Promise<QueueMachine> {
    const machine = new QueueMachine(options);
    await makeDurableDirectory(options.fileSystem, options.directory);
    const checkpoint = await machine.#checkpointFile.recover();
    await (checkpoint ? machine.#load(checkpoint) : machine.#writeCheckpoint());
    await machine.#removeUnusedSegments();
    await options.reserve.resize();
    return machine;
  }

  get agreedVersion(): number {
    return this.state.agreedVersion ?? 0;
  }

  /** Whether the queue is unused, or was first used by a node of this version. */
  get isNew(): boolean {
    return isUnused(this.state) || this.state.firstVersion === COMMAND_VERSION;
  }

  logOf(key: PartitionKey): PartitionLog {
    return this.#logs.getOrInsertComputed(key, () => new PartitionLog(this.#files));
  }

  apply(entries: readonly Committed[]): Uint8Array[] {
    this.revision++;
    // All are checked first, because a checkpoint must not contain a part of the entries.
    const known = entries.map(({ command }) => requireKnown(unpack(command) as Command));
    return known.map(([name, atMs, argument, proposed = 1, proposerVersion = 0]) => {
      if (isUnused(this.state)) this.state.firstVersion = proposerVersion;
      // A node that is still replaying its log may propose less than the agreed version.
      const version = Math.max(proposed, this.agreedVersion);
      if (version > LAST_UNAGREED_VERSION) this.state.agreedVersion = version;
      const store: Step["store"] = (key, offset, bytes) => {
        if (version >= 7) recordKeys(partitionOf(this.state, key), offset, bytes);
        this.logOf(key).tail.push(batchAt(offset, bytes, atMs));
        this.unwrittenBytes += bytes.length;
        this.onChange(key);
      };
      try {
        // oxlint-disable-next-line import/namespace -- the type of `name` limits it to the exports
        const value = commands[name](
          { state: this.state, atMs, version, store, onReplaced: this.onReplaced },
          argument as never,
        );
        if (name === "deleteTopic" || name === "dropBefore") this.#hasDeleted = true;
        if (name === "buryJob" || name === "cancelJob") this.onJobEnd(argument as GroupJob);
        if (argument.group !== undefined) this.onChange(argument.group);
        return pack({ value });
      } catch (error) {
        return pack(errorResponseOf(error));
      }
    });
  }

  /** @throws {QueueError} `overloaded` if the command must not be proposed now. */
  requireCapacity(command: keyof Commands): void {
    this.options.alarms.requireSpaceFor(command);
    if (this.unwrittenBytes > MAX_UNWRITTEN_BYTES && PUBLISHING.has(command))
      throw new QueueError("overloaded", "messages are arriving faster than the disk stores them");
  }

  /**
   * Persists everything that has been applied. Resolves to false if the disk is full; the log then
   * still has the commands. Any other error is permanent.
   */
  checkpoint(): Promise<boolean> {
    return this.#exclusively(async () => {
      const { reserve } = this.options;
      // A flush that arrives later may need commands that this checkpoint does not include.
      const blocked = this.#blockedFlushes.length;
      try {
        if (reserve.isFull && !(await this.#recoverSpace())) return false;
        if (this.#hasChanged) await this.#writeCheckpoint();
        for (const flush of this.#blockedFlushes.splice(0, blocked)) flush.resolve();
        if (reserve.isFull && (await reserve.resize())) reserve.isFull = false;
        return true;
      } catch (error) {
        this.#hasChanged = true;
        if (!isNoSpace(error)) {
          this.#fail(error);
          throw error;
        }
        reserve.markFull();
        return false;
      }
    });
  }

  /** Runs `work`, which replaces segments, while no other write runs. A checkpoint persists it. */
  rewrite<T>(work: () => Promise<T>): Promise<T> {
    return this.#exclusively(() => work().finally(() => (this.#hasChanged = true)));
  }

  /** Rejects waiting and later writes. Resolves when the write in progress has finished. */
  async stop(): Promise<void> {
    this.#fail(new QueueError("closed", "the queue is closed"));
    await this.#enqueue(async () => {});
  }

  snapshot(): AsyncIterable<Uint8Array> {
    return this.#pinSegments(writeSnapshot(this.state, this.#logs, this.options.clock));
  }

  restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    return this.rewrite(async () => {
      const { state, logs } = await readSnapshot(chunks, this.#files, this.options);
      this.state = requireKnownState("the leader's snapshot", state);
      this.#logs = logs;
      this.#assumeCompacted();
      this.#notes = new Map();
      this.unwrittenBytes = 0;
      this.#hasDeleted = true;
      this.revision++;
    });
  }

  async *#pinSegments(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    this.#snapshots++;
    try {
      yield* chunks;
    } catch (error) {
      this.onUnreadable(error);
      throw error;
    } finally {
      this.#snapshots--;
    }
  }

  /** Raft trims its log after a flush, so on a full disk it must wait until `Upkeep` finds space. */
  #flush(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#blockedFlushes.push({ resolve, reject });
      this.checkpoint().catch(reject);
    });
  }

  #fail(error: unknown): void {
    this.#failure ??= error;
    for (const flush of this.#blockedFlushes.splice(0)) flush.reject(error);
  }

  #exclusively<T>(work: () => Promise<T>): Promise<T> {
    return this.#enqueue(() => (this.#failure ? Promise.reject(this.#failure) : work()));
  }

  /**
   * Frees what it can on a full disk, and resolves to whether to try a checkpoint. The reserve is
   * refilled first, so that messages do not take the space that was released for the log.
   */
  async #recoverSpace(): Promise<boolean> {
    const { reserve } = this.options;
    const hasDeleted = this.#hasDeleted && this.#snapshots === 0;
    if (hasDeleted) {
      this.#hasDeleted = false;
      reserve.largestWriteBytes = 0;
      await this.#removeDeletedSegments();
    }
    // After a deletion, a checkpoint may need little space, and it lets Raft trim its log.
    return (await reserve.resize()) || hasDeleted || this.unwrittenBytes === 0;
  }

  /**
   * Removes the segments of deleted messages without writing any message. It rewrites the last
   * checkpoint with its old state and fewer segments. This is safe because the deletion is a
   * committed command, which the node applies again after a restart.
   */
  async #removeDeletedSegments(): Promise<void> {
    const prune = (key: PartitionKey, log: StoredLog): StoredLog =>
      withoutSegmentsBefore(log, this.state.partitions.get(key)?.start ?? Infinity);
    const checkpoint = await this.#checkpointFile.read();
    const logs = new Map([...checkpoint.logs].map(([key, log]) => [key, prune(key, log)]));
    await this.#checkpointFile.write({ ...checkpoint, logs });
    // A snapshot that started during the write may need the segments, so a later call removes them.
    if (this.#snapshots > 0) return void (this.#hasDeleted = true);
    for (const [key, log] of this.#logs) log.segments = prune(key, log).segments;
    await this.#removeUnusedSegments([...logs.values()].flatMap(({ segments }) => segments));
  }

  async #writeCheckpoint(): Promise<void> {
    const { fileSystem, directory, clock } = this.options;
    // Everything is captured before the first `await`, because commands are applied concurrently.
    const packState = captureForPacking(this.state);
    const notes = new Map(this.#notes);
    const { unwrittenBytes } = this;
    this.#hasChanged = false;
    for (const key of this.#logs.keys())
      if (!this.state.partitions.has(key)) this.#logs.delete(key);
    const logs = await this.#writeTails();
    await fileSystem.syncDirectory(directory);
    await this.#checkpointFile.write({
      format: FORMAT,
      state: await packState(clock),
      notes,
      logs,
    });
    this.unwrittenBytes -= unwrittenBytes;
    if (this.#snapshots === 0) await this.#removeUnusedSegments();
    else this.#hasChanged = true;
  }

  /** Moves the batches that are in memory at the time of the call to segments. */
  async #writeTails(): Promise<Map<PartitionKey, StoredLog>> {
    const { segmentBytes, reserve } = this.options;
    const all = [...this.#logs].map(([key, log]) => {
      const { start } = partitionOf(this.state, key);
      return { key, log, start, batches: log.tail.filter(({ end }) => end > start) };
    });
    const remaining = all
      .filter(
        ({ log, start }) => log.tail.length > 0 || (log.segments[0]?.end ?? Infinity) <= start,
      )
      .values();
    const write = async (): Promise<void> => {
      for (const { log, start, batches } of remaining) {
        // An encrypted file would keep the space of every failed append.
        await log.write([...inBlocks(batches)], { start, segmentBytes, isNewFile: reserve.isFull });
      }
    };
    const results = await Promise.allSettled(Array.from({ length: WRITERS }, write));
    const errors = results.flatMap((each) => (each.status === "rejected" ? [each.reason] : []));
    if (errors.length > 0) throw errors.find((error) => !isNoSpace(error)) ?? errors[0];
    return new Map(all.map(({ key, log, start }) => [key, log.stored(start)]));
  }

  /** @param listed Segments that the checkpoint file lists although no partition uses them. */
  async #removeUnusedSegments(listed: readonly Segment[] = []): Promise<void> {
    const { reserve } = this.options;
    const used = [...this.#logs.values()].flatMap(({ segments }) => segments);
    reserve.checkpointBytes = this.#checkpointFile.bytes;
    reserve.storedBytes = used.reduce((sum, { length }) => sum + length, 0);
    await this.#files.keepOnly([...used, ...listed]);
  }

  async #load({ state, notes, logs }: Checkpoint): Promise<void> {
    const unpacked = (await unpackInSteps(state, this.options.clock)) as QueueState;
    this.state = requireKnownState(`the data in ${this.options.directory}`, unpacked);
    this.#notes = notes;
    for (const [key, stored] of logs) this.#logs.set(key, new PartitionLog(this.#files, stored));
    this.#assumeCompacted();
  }

  /** Stored data does not show how far compaction got, but it never passes the stable offset. */
  #assumeCompacted(): void {
    for (const [key, partition] of this.state.partitions) {
      const log = this.#logs.get(key);
      if (log) log.compactedUpTo = stableOf(partition);
    }
  }
}

/** @throws {ReplicationError} `version-mismatch`. */
function requireKnown(command: Command): Command {
  const [name, , , version = 1] = command;
  if (version <= COMMAND_VERSION && Object.hasOwn(commands, name)) return command;
  throw newerVersionError(`the command ${JSON.stringify(name)}`, version, COMMAND_VERSIONS);
}

/** @throws {ReplicationError} `version-mismatch`. */
function requireKnownState(source: string, state: VersionedState): VersionedState {
  const { agreedVersion = 0 } = state;
  if (agreedVersion <= COMMAND_VERSION) return state;
  throw newerVersionError(source, agreedVersion, COMMAND_VERSIONS);
}

function isUnused({ topics, groups, lastProducer }: QueueState): boolean {
  return lastProducer === 0 && topics.size === 0 && groups.size === 0;
}
