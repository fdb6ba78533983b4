import type { Persisted } from "@quorate/replication/internal";
import { type FileSystem, type Random, systemFileSystem, systemRandom } from "@quorate/runtime";
import { openWal, type Wal } from "@quorate/wal";
import { type AcceptorState, UNTOUCHED } from "../core/acceptor-state.ts";
import { type Identity, identityAtStart } from "../core/identity.ts";
import type { Write } from "../core/persistence.ts";
import type { QuorumSystem } from "../core/quorum/quorum-system.ts";
import { STORAGE_RULES } from "../node-options.ts";
import { PaxosError, validate } from "../paxos-error.ts";
import { fingerprintOf, type QuorumFingerprint } from "./quorum-fingerprint.ts";
import { translateError } from "./translate-error.ts";
import { decodeSynodRecord, encodeSynodRecord, type SynodRecord } from "./synod-record.ts";
import type { SynodStorage } from "./synod-storage.ts";

/** Older records are dropped after this many appends. Only the last record matters. */
const MAX_RECORDS = 16;
/** Small, because a node writes only a few records. A large record gets its own segment. */
const SEGMENT_BYTES = 64 * 1024;

export interface WalSynodStorageOptions {
  /** Data directory. Each node needs its own; it is created if missing. */
  readonly directory: string;
  readonly nodeId: string;
  /** Same as `SynodOptions.bootstrap`. */
  readonly bootstrap?: boolean;
}

/**
 * Stores a node's state in a write-ahead log whose last record is the complete state. A torn record
 * is discarded, which is safe because no response depended on it. Any other corruption throws
 * `damaged`, so the node never starts with less than it promised.
 */
export class WalSynodStorage implements SynodStorage {
  readonly #options: WalSynodStorageOptions;
  readonly #fileSystem: FileSystem;
  readonly #random: Random;
  #log!: Wal;
  #record!: SynodRecord;

  /** @param random Generates the storage ID and the seeds of the log's files. */
  constructor(
    options: WalSynodStorageOptions,
    fileSystem: FileSystem = systemFileSystem,
    random: Random = systemRandom,
  ) {
    this.#options = validate.options("WalSynodStorage", options, STORAGE_RULES);
    this.#fileSystem = fileSystem;
    this.#random = random;
  }

  async load(quorums?: QuorumSystem): Promise<SynodRecord> {
    const { directory } = this.#options;
    const dependencies = { fileSystem: this.#fileSystem, random: this.#random };
    try {
      this.#log = await openWal({ directory, segmentBytes: SEGMENT_BYTES }, dependencies);
    } catch (error) {
      throw translateError(error);
    }
    try {
      return await this.#startIncarnation(quorums && fingerprintOf(quorums));
    } catch (error) {
      await this.#log.close().catch(() => {}); // The original error is more useful.
      throw translateError(error);
    }
  }

  async persist(write: Write<AcceptorState<Uint8Array>>): Promise<Persisted> {
    await this.#append({ ...this.#record, state: write.records.at(-1)! });
    return write.persisted();
  }

  saveIdentity(identity: Identity): Promise<void> {
    return this.#append({ ...this.#record, identity });
  }

  async close(): Promise<void> {
    await this.#log.close();
  }

  async #startIncarnation(quorums: QuorumFingerprint | undefined): Promise<SynodRecord> {
    const { directory, nodeId } = this.#options;
    const last = await this.#lastRecord();
    if (last && last.identity.node !== nodeId) {
      const message = `${directory} contains the data of node ${last.identity.node}, not of ${nodeId}`;
      throw new PaxosError("wrong-directory", message);
    }
    if (last?.quorums && quorums && last.quorums.digest !== quorums.digest) {
      throw new PaxosError(
        "wrong-directory",
        `${directory} was created with other quorums, of the acceptors ${last.quorums.nodes.join(", ")}. ` +
          "A change could choose a second value, so pass the original quorums",
      );
    }
    const identity = identityAtStart(last?.identity, this.#options, this.#random);
    const record = { identity, state: last?.state ?? UNTOUCHED, quorums: quorums ?? last?.quorums };
    await this.#append(record);
    return record;
  }

  async #lastRecord(): Promise<SynodRecord | undefined> {
    const log = this.#log;
    if (log.lastIndex < log.firstIndex) return undefined;
    for await (const { record } of log.read(log.lastIndex)) return decodeSynodRecord(record);
    return undefined;
  }

  async #append(record: SynodRecord): Promise<void> {
    this.#record = record;
    const index = await this.#log.append([encodeSynodRecord(record)]);
    if (index % MAX_RECORDS === 0) await this.#log.dropBefore(index);
  }
}
