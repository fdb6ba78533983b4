import {
  ChunkSource,
  type Committed,
  type DurableState,
  type StateMachine,
} from "@quorate/replication";
import { type FileSystem, makeDurableDirectory, rejectEncrypted } from "@quorate/runtime";
import { crc32 } from "node:zlib";
import * as commands from "../core/commands.ts";
import {
  emptyState,
  type PartitionKey,
  type QueueState,
  stableOf,
  type Step,
} from "../core/state.ts";
import { asBuffer, pack, errorResponseOf, unpack } from "../packing.ts";
import { QueueError } from "../queue-error.ts";
import { PartitionLog, type StoredLog } from "./partition-log.ts";
import { type Batch, batchAt, inBlocks, lengthOf, SegmentFiles, withFile } from "./segments.ts";

export type Commands = typeof commands;

/** As the log has it. */
type Command = readonly [
  name: keyof Commands,
  atMs: number,
  argument: { readonly group?: string },
  version?: number,
];

interface Checkpoint {
  readonly format: number;
  /** Packed. */
  readonly state: Uint8Array;
  /** What the log has noted: how far it was applied. */
  readonly notes: Map<string, Uint8Array>;
  readonly logs: ReadonlyMap<PartitionKey, StoredLog>;
}

/** Of a snapshot, behind the state; null ends it. */
type SnapshotPart = { readonly key: PartitionKey; readonly blocks: (readonly Batch[])[] } | null;

export interface MachineOptions {
  readonly directory: string;
  readonly segmentBytes: number;
  readonly fileSystem: FileSystem;
}

const FORMAT = 1;
const CHECKPOINT = "checkpoint";
/** Partitions that are written at once; Node has four threads for files, and the log needs one. */
const WRITERS = 3;
const SNAPSHOT_PART_BYTES = 4 * 1_024 * 1_024;

/**
 * The state and the messages of one node. Commands change memory only. A checkpoint moves messages to their segments
 * and then replaces one file with the state, so that after a crash all is as of the last one, and the log has the rest.
 */
export class QueueMachine implements StateMachine {
  readonly concurrentSnapshots: boolean = true;
  state: QueueState = emptyState();
  /** Of the batches that wait for a checkpoint. */
  unwrittenBytes = 0;
  /** Told of the partitions and groups that a command has changed, by their keys and names. */
  onChange: (subject: string) => void = () => {};
  /** Told when a snapshot cannot be read from the files. */
  onUnreadable: (error: unknown) => void = () => {};
  readonly options: MachineOptions;
  readonly durable: DurableState = {
    batch: (run) => run(),
    flush: () => this.checkpoint(),
    get: (name) => this.#notes.get(name),
    set: (name, value) => {
      this.#notes.set(name, value);
      this.#hasChanged = true;
    },
    delete: (name) => void this.#notes.delete(name),
    startingWith: (prefix) => [...this.#notes].filter(([name]) => name.startsWith(prefix)),
  };
  readonly #files: SegmentFiles;
  #notes = new Map<string, Uint8Array>();
  #logs = new Map<PartitionKey, PartitionLog>();
  #hasChanged = false;
  /** While there are any, no file is removed. */
  #snapshots = 0;
  #writing: Promise<unknown> = Promise.resolve();
  /** After a checkpoint that has failed, nobody knows what the disk has. */
  #failure: unknown;

  private constructor(options: MachineOptions) {
    this.options = options;
    this.#files = new SegmentFiles(options.fileSystem, options.directory);
  }

  /** @throws {QueueError} `damaged`. */
  static async open(options: MachineOptions): Promise<QueueMachine> {
    const { fileSystem, directory } = options;
    const machine = new QueueMachine(options);
    await makeDurableDirectory(fileSystem, directory);
    // A process that was killed may have left a checkpoint that a power cut would still take back.
    await fileSystem.syncDirectory(directory);
    const names = await fileSystem.list(directory);
    if (names.includes(`${CHECKPOINT}.new`))
      await fileSystem.remove(`${directory}/${CHECKPOINT}.new`);
    if (names.includes(CHECKPOINT)) await machine.#load(`${directory}/${CHECKPOINT}`);
    else if (names.some((name) => name.endsWith(".segment")))
      throw new QueueError("damaged", `${directory}/${CHECKPOINT} is missing`);
    else await machine.#checkpoint();
    await machine.#removeUnused();
    return machine;
  }

  logOf(key: PartitionKey): PartitionLog {
    let log = this.#logs.get(key);
    if (!log) this.#logs.set(key, (log = new PartitionLog(this.#files)));
    return log;
  }

  apply(entries: readonly Committed[]): Uint8Array[] {
    return entries.map(({ command }) => {
      const [name, atMs, argument, version = 1] = unpack(command) as Command;
      const store: Step["store"] = (key, offset, bytes) => {
        this.logOf(key).tail.push(batchAt(offset, bytes, atMs));
        this.unwrittenBytes += bytes.length;
        this.onChange(key);
      };
      try {
        // oxlint-disable-next-line import/namespace -- its type says that it is one of them
        const value = commands[name](
          { state: this.state, atMs, version, store },
          argument as never,
        );
        if (argument.group !== undefined) this.onChange(argument.group);
        return pack({ value });
      } catch (error) {
        return pack(errorResponseOf(error));
      }
    });
  }

  /** Has all on the disk that was applied so far. */
  checkpoint(): Promise<void> {
    return this.#inTurn(async () => {
      try {
        if (this.#hasChanged) await this.#checkpoint();
      } catch (error) {
        this.#failure = error;
        throw error;
      }
    });
  }

  /** Runs what replaces segments, while nothing else writes any. The next checkpoint keeps what it did. */
  rewrite<T>(work: () => Promise<T>): Promise<T> {
    return this.#inTurn(() => work().finally(() => (this.#hasChanged = true)));
  }

  snapshot(): AsyncIterable<Uint8Array> {
    const views = [...this.state.partitions].map(([key, { start }]) => {
      const log = new PartitionLog(this.#files, this.logOf(key));
      log.tail = [...this.logOf(key).tail];
      return { key, read: log.read(start, Infinity) };
    });
    return this.#parts(pack({ format: FORMAT, state: this.state }), views);
  }

  restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    return this.rewrite(async () => {
      const source = new ChunkSource(chunks);
      const next = async (): Promise<unknown> =>
        unpack(await source.take(asBuffer(await source.take(4)).readUInt32BE()));
      const { format, state } = (await next()) as { format: number; state: QueueState };
      requireFormat("the leader's snapshot", format);
      const logs = new Map(
        [...state.partitions.keys()].map((key) => [key, new PartitionLog(this.#files)]),
      );
      for (let part; (part = (await next()) as SnapshotPart);) {
        await logs.get(part.key)!.write(part.blocks, 0, this.options.segmentBytes);
      }
      for await (const _ of source.rest()); // it is checked at its end
      this.state = state;
      this.#logs = logs;
      this.#assumeCompacted();
      this.#notes = new Map();
      this.unwrittenBytes = 0;
    });
  }

  async *#parts(
    head: Buffer,
    views: readonly {
      readonly key: PartitionKey;
      readonly read: AsyncIterable<readonly Batch[]>;
    }[],
  ): AsyncGenerator<Uint8Array> {
    this.#snapshots++;
    try {
      yield* behind(head.length, head);
      for (const { key, read } of views) {
        const blocks: (readonly Batch[])[] = [];
        let length = 0;
        for await (const batches of read) {
          blocks.push(...inBlocks(batches));
          if ((length += lengthOf(batches)) < SNAPSHOT_PART_BYTES) continue;
          yield* framed({ key, blocks: blocks.splice(0) });
          length = 0;
        }
        yield* framed({ key, blocks });
      }
      yield* framed(null);
    } catch (error) {
      this.onUnreadable(error);
      throw error;
    } finally {
      this.#snapshots--;
    }
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#writing.then(() => (this.#failure ? Promise.reject(this.#failure) : work()));
    this.#writing = done.catch(() => {});
    return done;
  }

  async #checkpoint(): Promise<void> {
    const { fileSystem, directory, segmentBytes } = this.options;
    // As of this moment: commands are applied while it is written.
    const [state, notes, { unwrittenBytes }] = [pack(this.state), new Map(this.#notes), this];
    this.#hasChanged = false;
    for (const key of this.#logs.keys())
      if (!this.state.partitions.has(key)) this.#logs.delete(key);
    const due = [...this.#logs].map(([key, log]) => {
      const { start } = this.state.partitions.get(key)!;
      return { key, log, start, batches: log.tail.filter(({ end }) => end > start) };
    });
    const left = due.values();
    const write = async (): Promise<void> => {
      for (const { log, start, batches } of left)
        await log.write([...inBlocks(batches)], start, segmentBytes);
    };
    for (const ended of await Promise.allSettled(Array.from({ length: WRITERS }, write))) {
      if (ended.status === "rejected") throw ended.reason;
    }
    await fileSystem.syncDirectory(directory);
    this.unwrittenBytes -= unwrittenBytes;

    const logs = new Map(
      due.map(({ key, log: { segments, compacted } }) => [key, { segments, compacted }]),
    );
    const body = pack({ format: FORMAT, state, notes, logs } satisfies Checkpoint);
    const path = `${directory}/${CHECKPOINT}`;
    await withFile(fileSystem.open(`${path}.new`, { create: "new" }), async (file) => {
      await file.write(Buffer.concat(behind(crc32(body), body)), 0);
      await file.sync();
    });
    await fileSystem.rename(`${path}.new`, path);
    await fileSystem.syncDirectory(directory);
    if (this.#snapshots === 0) await this.#removeUnused();
    else this.#hasChanged = true;
  }

  #removeUnused(): Promise<void> {
    return this.#files.keepOnly([...this.#logs.values()].flatMap(({ segments }) => segments));
  }

  async #load(path: string): Promise<void> {
    const bytes = await withFile(this.options.fileSystem.open(path), async (file) => {
      const all = Buffer.alloc(await file.size());
      await file.read(all, 0);
      return all;
    });
    rejectEncrypted(path, bytes);
    const body = bytes.subarray(4);
    if (body.length === 0 || bytes.readUInt32BE() !== crc32(body))
      throw new QueueError("damaged", `${path} is damaged`);
    const { format, state, notes, logs } = unpack(body) as Checkpoint;
    requireFormat(path, format);
    this.state = unpack(state) as QueueState;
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

function requireFormat(what: string, format: number): void {
  if (format !== FORMAT)
    throw new QueueError("damaged", `${what} is of a later version, in format ${format}`);
}

function framed(part: SnapshotPart): Buffer[] {
  const bytes = pack(part);
  return behind(bytes.length, bytes);
}

function behind(number: number, bytes: Buffer): Buffer[] {
  const head = Buffer.alloc(4);
  head.writeUInt32BE(number);
  return [head, bytes];
}
