import { ReplicationError } from "@quorate/replication";
import {
  type Entries,
  type Entry,
  namesIn,
  type Persisted,
  SnapshotStore,
  storedEntry,
  validate,
} from "@quorate/replication/internal";
import type { LogPosition } from "@quorate/replication/driver";
import { diagnoseLog } from "@quorate/replication/internal";
import { type FileSystem, type Random, systemFileSystem, systemRandom } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { openWal, type Wal, WalError } from "@quorate/wal";
import { type HardState, Write } from "../core/persistence.ts";
import type { RecoveredState } from "../core/server.ts";
import {
  encodeHardState,
  type HardStateRecord,
  lastHardState,
  openHardStates,
  RecordedStorageIds,
} from "./hard-state-record.ts";
import type { RaftStorage } from "./raft-storage.ts";
import { recover, requireOwn } from "./recovered-state.ts";

/** The hard-state log is trimmed after this many records. Only the last one counts. */
const HARD_STATES_KEPT = 16;

/** Options for `WalStorage`. */
export interface WalStorageOptions {
  /** The node's data directory. It is created if missing. */
  readonly directory: string;
  /** The node's name. Loading fails if the directory belongs to another node. */
  readonly nodeId: string;
  /** The initial voters. */
  readonly voters: readonly string[];
  /** Size of one log file, the unit in which space is freed; 512 B to 1 GiB. @default 64 MiB */
  readonly segmentBytes?: number;
  /** Replaces the write-ahead log in a simulation. @internal */
  readonly openWal?: typeof openWal;
}

const RULES: OptionRules<WalStorageOptions> = {
  directory: required(is.nonEmptyString),
  nodeId: required(is.nonEmptyString),
  voters: required(is.arrayOf(is.nonEmptyString)),
  segmentBytes: is.integer({ min: 512, max: 2 ** 30 }),
  openWal: is.function,
};

/**
 * Stores a Raft node's data in one directory: `log/`, in which record i is entry i; `hard-state/`,
 * a log of which only the last record counts; and `snapshots/`.
 */
export class WalStorage implements RaftStorage {
  readonly snapshots: SnapshotStore;
  /** @internal */
  readonly storageIds: RecordedStorageIds = new RecordedStorageIds((births) =>
    this.#appendHardState({ ...this.#hardState, births }),
  );
  readonly #options: WalStorageOptions;
  readonly #fileSystem: FileSystem;
  readonly #random: Random;
  #log!: Wal;
  #hardStates!: Wal;
  /** The last record of the hard-state log. */
  #hardState!: HardStateRecord;
  /** Set while a hard state is being written. Entries must not become durable before it. */
  #hardStateWritten: Promise<unknown> | undefined;
  /** Calls of `#persistInSteps` that are in flight or have failed. */
  #writesInSteps = 0;
  /** The most recent write. */
  #persisted: Promise<unknown> = Promise.resolve();

  /**
   * @param random Generates the checksum seeds of the log files.
   * @throws {ReplicationError} `invalid-option`.
   */
  constructor(
    options: WalStorageOptions,
    fileSystem: FileSystem = systemFileSystem,
    random: Random = systemRandom,
  ) {
    this.#options = validate.options("WalStorage", options, RULES);
    this.#fileSystem = fileSystem;
    this.#random = random;
    this.snapshots = new SnapshotStore(`${options.directory}/snapshots`, fileSystem);
  }

  /** @internal */
  get dataLocation(): string {
    return this.#options.directory;
  }

  async load(): Promise<RecoveredState> {
    try {
      return await this.#load();
    } catch (error) {
      const { directory } = this.#options;
      throw toReplicationError(
        await diagnoseLog(error, "raft", this.#log, directory, this.#fileSystem),
      );
    }
  }

  persist(write: Write): Promise<Persisted> {
    const done = this.#onlyAppends(write)
      ? this.#append(write.entries).then(() => write.persisted())
      : this.#persistInSteps(write);
    this.#persisted = done;
    return done;
  }

  bytesOf({ entries }: Write): number {
    return entries.bytesOnDisk;
  }

  async read(first: number, last: number): Promise<readonly Entry[]> {
    try {
      return await this.#entries(first, last);
    } catch (error) {
      if (error instanceof WalError && error.code === "out-of-range") return [];
      throw error;
    }
  }

  async compact(base: LogPosition): Promise<void> {
    // Applied entries may not have reached the log yet, because a new term is written first.
    await this.#persisted;
    // The base entry is retained, because its term is needed.
    if (base.index > this.#log.firstIndex) await this.#log.dropBefore(base.index);
  }

  async close(): Promise<void> {
    await this.#log?.close();
    await this.#hardStates?.close();
  }

  async #load(): Promise<RecoveredState> {
    const { directory } = this.#options;
    const dependencies = { fileSystem: this.#fileSystem, random: this.#random };
    await this.snapshots.load();
    this.#hardStates = await openHardStates(directory, dependencies, this.#options.openWal);
    const hardState = await lastHardState(this.#hardStates);
    requireOwn(hardState, this.#options);
    await this.#openLog(hardState);
    const { firstIndex, lastIndex, logId } = this.#log;
    const entries = await this.#entries(firstIndex, lastIndex);
    const found = await recover({ hardState, firstIndex, entries }, this.snapshots, this.#options);
    const { state, hasOldLog } = found;
    if (hasOldLog) await this.#log.reset(state.snapshot.index + 1);
    this.#hardState = { ...found.hardState, logId };
    this.storageIds.load(this.#hardState);
    if (!hardState) await this.#hardStates.append([encodeHardState(this.#hardState)]);
    return state;
  }

  /**
   * The other voters trust the storage ID in the hard state. With a term, the node may have
   * acknowledged entries under that ID, so it must not continue with a new log or with another one.
   */
  async #openLog(hardState: HardStateRecord | undefined): Promise<void> {
    const { segmentBytes } = this.#options;
    const directory = `${this.#options.directory}/log`;
    const used = hardState && hardState.term > 0 ? hardState : undefined;
    // This comes first, because opening a missing log would create it.
    if (used && !(await hasSegments(this.#fileSystem, directory))) {
      throw new ReplicationError(
        "damaged",
        `${directory} is missing or empty, but the node has taken part in term ${used.term}. ` +
          "If it voted without its log, acknowledged commands could be lost",
      );
    }
    this.#log = await (this.#options.openWal ?? openWal)(
      { directory, isPacked: true, ...(segmentBytes === undefined ? {} : { segmentBytes }) },
      { fileSystem: this.#fileSystem, random: this.#random },
    );
    const { logId } = this.#log;
    if (logId !== undefined && logId !== (used?.logId ?? logId)) {
      const message = `${directory} is not the log that belongs to this node's hard state (term and vote)`;
      throw new ReplicationError("wrong-directory", message);
    }
  }

  async #entries(first: number, last: number): Promise<Entry[]> {
    const entries: Entry[] = [];
    for await (const { index, record } of this.#log.read(first)) {
      entries.push(storedEntry(index, record));
      if (index === last) break;
    }
    return entries;
  }

  /** Whether the write is one append, which the log itself completes after all earlier writes. */
  #onlyAppends({ hardState, resetTo, firstIndex, entries }: Write): boolean {
    if (hardState || resetTo || this.#writesInSteps > 0) return false;
    return entries.length > 0 && firstIndex === this.#log.lastIndex + 1;
  }

  #append(entries: Entries): Promise<number> {
    return this.#log.appendPacked(entries.runs);
  }

  #persistInSteps(write: Write): Promise<Persisted> {
    this.#writesInSteps++;
    // A proof also covers all earlier writes, including entries that this write does not wait for.
    return Promise.all([this.#persisted, this.#write(write)]).then(() => {
      this.#writesInSteps--;
      return write.persisted();
    });
  }

  async #write(write: Write): Promise<void> {
    const previous = this.#hardStateWritten;
    if (previous || write.hardState) {
      const written = (previous ?? Promise.resolve()).then(() =>
        this.#writeHardState(write.hardState),
      );
      this.#hardStateWritten = written;
      await written;
      if (this.#hardStateWritten === written) this.#hardStateWritten = undefined;
    }
    await this.#writeEntries(write);
  }

  async #writeHardState(hardState: HardState | undefined): Promise<void> {
    if (!hardState) return;
    const { term, votedFor } = hardState;
    await this.#appendHardState({ ...this.#hardState, term, votedFor });
  }

  /** Each record builds on the previous one, so records are appended in call order. */
  async #appendHardState(record: HardStateRecord): Promise<void> {
    this.#hardState = record;
    const index = await this.#hardStates.append([encodeHardState(record)]);
    if (index % HARD_STATES_KEPT === 0) await this.#hardStates.dropBefore(index);
  }

  /** The steps are issued without waiting, because the write-ahead log preserves call order. */
  async #writeEntries({ resetTo, firstIndex, entries }: Write): Promise<void> {
    const log = this.#log;
    const steps: Promise<unknown>[] = [];
    if (resetTo) steps.push(log.reset(resetTo.index + 1));
    else if (entries.length > 0 && firstIndex <= log.lastIndex) {
      steps.push(log.truncateAfter(firstIndex - 1));
    }
    if (entries.length > 0) steps.push(this.#append(entries));
    await Promise.all(steps);
  }
}

async function hasSegments(fileSystem: FileSystem, directory: string): Promise<boolean> {
  return (await namesIn(directory, fileSystem)).some((name) => name.endsWith(".wal"));
}

/**
 * Converts a `WalError` about corruption to a `ReplicationError`. Returns other errors unchanged.
 */
export function toReplicationError(error: unknown): unknown {
  const isDamage = error instanceof WalError && error.code === "damaged";
  return isDamage ? new ReplicationError("damaged", error.message, { cause: error }) : error;
}
