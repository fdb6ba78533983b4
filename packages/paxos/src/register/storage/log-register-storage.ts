import { ByteWriter, type Persisted } from "@quorate/replication/internal";
import {
  type FileSystem,
  integerBetween,
  type Random,
  systemFileSystem,
  systemRandom,
} from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { LogCleaner } from "@quorate/wal/internal";
import { openWal, type Wal, WalError } from "@quorate/wal";
import { NO_BALLOT } from "../../core/ballot.ts";
import { type Identity, identityAtStart } from "../../core/identity.ts";
import type { Write } from "../../core/persistence.ts";
import { requireNodes } from "../../core/quorum/quorum-system.ts";
import { POSITIVE_INTEGER, STORAGE_RULES } from "../../node-options.ts";
import { PaxosError, validate } from "../../paxos-error.ts";
import { translateError } from "../../storage/translate-error.ts";
import type { KeyState, RegisterRecord } from "../core/register-record.ts";
import { EmptyKeys } from "./empty-keys.ts";
import { type KeyHash, KeyHasher } from "./key-hash.ts";
import { KeyScans, type SizedKey } from "./key-scans.ts";
import {
  decodeRecord,
  encodeRecord,
  headOfRecord,
  type LogRecord,
  type RegisterMeta,
} from "./log-record.ts";
import { PlaceIndex } from "./place-index.ts";
import type {
  KeyPage,
  LoadedRegister,
  RegisterStorage,
  RegisterStorageMetrics,
} from "./register-storage.ts";

export interface LogRegisterStorageOptions {
  /** Data directory. Each node needs its own; it is created if missing. */
  readonly directory: string;
  readonly nodeId: string;
  /** Same as `RegisterOptions.bootstrap`. */
  readonly bootstrap?: boolean;
  /** The initial members of the cluster. */
  readonly members: readonly string[];
  /** Size of a log file. Disk space is reclaimed one file at a time. @default 64 MiB */
  readonly segmentBytes?: number;
  /**
   * Cleaning starts when the log exceeds twice the number of keys by this many records, or twice
   * the live bytes by `segmentBytes`.
   *
   * @default 50_000
   */
  readonly slackRecords?: number;
}

interface EncodedWrite {
  readonly keys: ReadonlyMap<string, KeyState>;
  readonly records: readonly Uint8Array[];
  readonly hasReset: boolean;
  readonly hasMeta: boolean;
}

const RULES: OptionRules<LogRegisterStorageOptions> = {
  ...STORAGE_RULES,
  members: required(is.arrayOf(is.string)),
  segmentBytes: POSITIVE_INTEGER,
  slackRecords: is.number({ min: 0, max: Infinity }),
};

const DEFAULT_SEGMENT_BYTES = 64 * 1024 * 1024;
const DEFAULT_SLACK_RECORDS = 50_000;
const LARGEST_SEED = 2 ** 32 - 1;
/** Maximum size of the records of one page of keys, which also limits a copy's bytes in flight. */
const PAGE_BYTES = 256 * 1024;

/**
 * Stores a node's data in a write-ahead log, in which the last record of a key is its state. An
 * in-memory index holds the position of that record; values stay on disk. `LogCleaner` reclaims
 * superseded records when the log reaches twice the necessary length.
 *
 * Based on Bitcask (Sheehy and Smith, 2010). The log is cleaned from its oldest end, as in "The
 * Design and Implementation of a Log-Structured File System" (Rosenblum and Ousterhout, 1992).
 */
export class LogRegisterStorage implements RegisterStorage {
  readonly #options: LogRegisterStorageOptions;
  readonly #fileSystem: FileSystem;
  readonly #random: Random;
  readonly #hasher: KeyHasher;
  readonly #index = new PlaceIndex();
  /** For each write in flight: its keys, and the index of the last record before it. */
  readonly #pending = new Map<ReadonlyMap<string, KeyState>, number>();
  /** Reused for all writes, because the log copies its input. */
  readonly #writer = new ByteWriter();
  #log!: Wal;
  #cleaner!: LogCleaner;
  #scans!: KeyScans;
  #meta!: RegisterMeta;
  /** The position in the log of the latest durable metadata record. */
  #metaPlace = -1;
  #metaBytes = 0;
  #writtenBytes = 0;
  /** The number of reset records in flight. */
  #resets = 0;
  /** The number of metadata records in flight. */
  #metaWrites = 0;

  /** @param random Generates the storage ID, the hash seed and the seeds of the log's files. */
  constructor(
    options: LogRegisterStorageOptions,
    fileSystem: FileSystem = systemFileSystem,
    random: Random = systemRandom,
  ) {
    this.#options = validate.options("LogRegisterStorage", options, RULES);
    requireNodes(options.members, "members");
    this.#fileSystem = fileSystem;
    this.#random = random;
    this.#hasher = new KeyHasher({
      high: integerBetween(random, 0, LARGEST_SEED),
      low: integerBetween(random, 0, LARGEST_SEED),
    });
  }

  async load(): Promise<LoadedRegister> {
    const { directory, segmentBytes = DEFAULT_SEGMENT_BYTES, slackRecords } = this.#options;
    const dependencies = { fileSystem: this.#fileSystem, random: this.#random };
    try {
      this.#log = await openWal({ directory, segmentBytes }, dependencies);
    } catch (error) {
      throw translateError(error);
    }
    this.#cleaner = new LogCleaner(this.#log, slackRecords ?? DEFAULT_SLACK_RECORDS, {
      live: () => this.#index.size + 1,
      bytes: () => ({
        written: this.#writtenBytes,
        live: this.#index.recordBytes + this.#metaBytes,
        slack: segmentBytes,
      }),
      lastSettled: () => this.#lastSettled,
      isLive: (place, record) => this.#isLive(place, record),
      moved: (from, to, record) => this.#moved(from, to, record),
    });
    try {
      return await this.#startIncarnation();
    } catch (error) {
      await this.#log.close().catch(() => {}); // The original error is more useful.
      throw translateError(error);
    }
  }

  read(key: string): KeyState | Promise<KeyState> {
    const hash = this.#hasher.hash(key);
    return this.#index.get(hash) === undefined ? undefined : this.#stateOf(key, hash);
  }

  async persist(write: Write<RegisterRecord>): Promise<Persisted> {
    const { config } = this.#meta;
    const encoded = this.#encode(write.records);
    // A scan serves the membership change of one epoch.
    if (this.#meta.config !== config) this.#scans.clear();
    await this.#append(encoded);
    return write.persisted();
  }

  saveIdentity(identity: Identity): Promise<void> {
    this.#meta = { ...this.#meta, identity };
    const records = [encodeRecord({ kind: "meta", meta: this.#meta })];
    return this.#append({ keys: new Map(), records, hasReset: false, hasMeta: true });
  }

  async #append({ keys, records, hasReset, hasMeta }: EncodedWrite): Promise<void> {
    this.#cleaner.requireSound();
    if (hasMeta) this.#metaWrites++;
    if (hasReset) this.#resets++;
    this.#pending.set(keys, this.#log.lastIndex);
    const places = await this.#log.appendPlaced(records);
    for (const { length } of records) this.#writtenBytes += length;
    let at = 0;
    if (hasReset) {
      at++;
      this.#resets--;
      this.#index.clear();
    }
    if (hasMeta) {
      this.#metaWrites--;
      this.#metaBytes = records[at]!.length;
      this.#metaPlace = places[at++]!;
    }
    for (const [key, state] of keys) {
      const hash = this.#hasher.hash(key);
      if (state) this.#index.set(hash, places[at]!, records[at]!.length);
      else this.#index.delete(hash);
      at++;
    }
    this.#pending.delete(keys);
    this.#cleaner.run();
  }

  async keys(cursor: number, maxBytes: number = PAGE_BYTES): Promise<KeyPage> {
    return this.#scans.page(cursor, Math.min(maxBytes, PAGE_BYTES));
  }

  metrics(): RegisterStorageMetrics {
    const { firstIndex, lastIndex } = this.#log;
    return {
      keys: this.#index.size,
      indexBytes: this.#index.bytes,
      records: lastIndex - firstIndex + 1,
    };
  }

  async close(): Promise<void> {
    await this.#cleaner.stop();
    await this.#log.close();
  }

  async #startIncarnation(): Promise<LoadedRegister> {
    const { directory, nodeId, members } = this.#options;
    const { meta: last, empty } = await this.#replay();
    if (last && last.identity.node !== nodeId) {
      const message = `${directory} contains the data of node ${last.identity.node}, not of ${nodeId}`;
      throw new PaxosError("wrong-directory", message);
    }
    // A `storageId` of 0 marks an initial member, whose storage ID is not known in advance.
    const first = members.map((node) => ({ node, storageId: 0, joined: 0 }));
    const identity = identityAtStart(last?.identity, this.#options, this.#random);
    this.#meta = last
      ? { ...last, identity }
      : {
          identity,
          config: { epoch: 0, members: first, next: undefined, forgotten: NO_BALLOT },
          forgotten: NO_BALLOT,
        };
    const record = encodeRecord({ kind: "meta", meta: this.#meta });
    const [place] = await this.#log.appendPlaced([record]);
    this.#metaPlace = place!;
    this.#metaBytes = record.length;
    this.#writtenBytes += record.length;
    this.#scans = new KeyScans({
      incarnation: identity.incarnation,
      hashes: () => this.#index.hashes(),
      keyOf: (hash) => this.#keyOf(hash),
    });
    return { ...this.#meta, empty: [...empty] };
  }

  /** Rebuilds the index by reading the whole log. A torn tail was never acknowledged. */
  async #replay(): Promise<{ meta: RegisterMeta | undefined; empty: ReadonlySet<string> }> {
    let meta: RegisterMeta | undefined;
    const empty = new EmptyKeys();
    for await (const { place, record: bytes } of this.#log.read(this.#log.firstIndex)) {
      this.#writtenBytes += bytes.length;
      const record = decodeRecord(bytes);
      if (record.kind === "meta") {
        meta = record.meta;
        continue;
      }
      if (record.kind === "reset") {
        this.#index.clear();
        empty.clear();
        continue;
      }
      const { key } = record;
      const hash = this.#hasher.hash(key);
      if (record.kind === "state") this.#index.set(hash, place, bytes.length);
      else this.#index.delete(hash);
      const isEmpty = record.kind === "state" && !record.state.accepted?.value.value;
      if (isEmpty) empty.add(key, hash, place);
      else empty.delete(key, hash);
    }
    if (!meta && this.#log.lastIndex >= this.#log.firstIndex) {
      throw new PaxosError(
        "damaged",
        `${this.#options.directory} has no record of the node that it belongs to`,
      );
    }
    return { meta, empty: await empty.list((hash) => this.#keyOf(hash)) };
  }

  /** Encodes a write: the reset and the metadata first, then the last record of each key. */
  #encode(written: readonly RegisterRecord[]): EncodedWrite {
    const writer = this.#writer;
    writer.cutTo(0);
    const keys = new Map<string, KeyState>();
    const records: Uint8Array[] = [];
    const before = this.#meta;
    for (const record of written) {
      if (record.kind === "key") keys.set(record.key, record.state);
      else if (record.kind === "reset") keys.clear();
      else if (record.kind === "config") this.#meta = { ...this.#meta, config: record.config };
      else this.#meta = { ...this.#meta, forgotten: record.ballot };
    }
    const hasReset = written.some(({ kind }) => kind === "reset");
    if (hasReset) records.push(encodeRecord({ kind: "reset" }, writer));
    const hasMeta = this.#meta !== before;
    if (hasMeta) records.push(encodeRecord({ kind: "meta", meta: this.#meta }, writer));
    for (const [key, state] of keys) {
      const record = state
        ? ({ kind: "state", key, state } as const)
        : ({ kind: "forgotten", key } as const);
      records.push(encodeRecord(record, writer));
    }
    return { keys, records, hasReset, hasMeta };
  }

  /** Reads the current record of a key. Resolves to undefined if the key has none. */
  async #recordOf(hash: KeyHash): Promise<{ record: LogRecord; bytes: number } | undefined> {
    const place = this.#index.get(hash);
    if (place === undefined) return undefined;
    try {
      const encoded = await this.#log.readAt(place);
      return { record: decodeRecord(encoded), bytes: encoded.length };
    } catch (error) {
      // The cleaner moved the record during the read.
      const moved = this.#index.get(hash);
      if (moved !== undefined && moved !== place) return this.#recordOf(hash);
      // The key was garbage-collected during the read.
      if (moved === undefined && isDropped(error)) return undefined;
      throw translateError(error);
    }
  }

  async #keyOf(hash: KeyHash): Promise<SizedKey | undefined> {
    const found = await this.#recordOf(hash);
    if (!found) return undefined;
    const { record, bytes } = found;
    if (record.kind === "state") return { key: record.key, bytes };
    throw new PaxosError("invariant-broken", `the key index points to a ${record.kind} record`);
  }

  async #stateOf(key: string, hash: KeyHash): Promise<KeyState> {
    const record = (await this.#recordOf(hash))?.record;
    if (!record) return undefined;
    if (record.kind === "state" && record.key === key) return record.state;
    const other = record.kind === "state" ? record.key : record.kind;
    throw new PaxosError(
      "invariant-broken",
      `the keys "${key}" and "${other}" have the same hash; restart the node to pick a new seed`,
    );
  }

  /**
   * The last log index that the key index covers. A large write becomes durable in pieces, but is
   * indexed only when it completes.
   */
  get #lastSettled(): number {
    const [before = Infinity] = this.#pending.values();
    return before;
  }

  /**
   * Whether the cleaner must copy this record to the end of the log. A record that a write in
   * flight supersedes is not live, because its copy would follow that write and undo it at the next
   * replay.
   */
  #isLive(place: number, record: Uint8Array): boolean {
    const found = headOfRecord(record);
    if (found.kind === "meta") return place === this.#metaPlace && this.#metaWrites === 0;
    if (found.kind !== "state" || this.#resets > 0) return false;
    if (this.#isPending(found.key)) return false;
    return this.#index.get(this.#hasher.hash(found.key)) === place;
  }

  #isPending(key: string): boolean {
    for (const keys of this.#pending.keys()) if (keys.has(key)) return true;
    return false;
  }

  #moved(from: number, to: number, record: Uint8Array): void {
    const found = headOfRecord(record);
    if (found.kind === "meta" && this.#metaPlace === from) this.#metaPlace = to;
    if (found.kind !== "state") return;
    const hash = this.#hasher.hash(found.key);
    if (this.#index.get(hash) === from) this.#index.set(hash, to, record.length);
  }
}

function isDropped(error: unknown): boolean {
  return error instanceof WalError && error.code === "out-of-range";
}
