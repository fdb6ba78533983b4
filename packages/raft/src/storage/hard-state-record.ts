import {
  type StorageIds,
  STORAGE_IDS_RULE,
  CLUSTER_ID_KEY,
  parseStoredRecord,
} from "@quorate/replication/internal";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { openWal, type Wal, type WalDependencies } from "@quorate/wal";
import type { HardState } from "../core/persistence.ts";
import type { RaftLog } from "../core/raft-log.ts";

/** A record has a few hundred bytes, so one segment holds years of elections. */
const SEGMENT_BYTES = 1024 * 1024;

/**
 * A record of the hard-state log: the data's owner, its term and its vote. Only the last one
 * counts.
 */
export interface HardStateRecord extends HardState {
  readonly nodeId: string;
  /** The initial voters. */
  readonly voters: readonly string[];
  /** The storage IDs, which identify each node's data, and the cluster ID. See `StorageIds`. */
  readonly births?: Readonly<Record<string, number>>;
  /** The ID of the write-ahead log that holds the entries, if it is a separate one. */
  readonly logId?: number | undefined;
}

const RECORD_RULES: OptionRules<HardStateRecord> = {
  nodeId: required(is.nonEmptyString),
  voters: required(is.arrayOf(is.string)),
  term: required(is.integer({ min: 0 })),
  votedFor: is.string,
  births: STORAGE_IDS_RULE,
  logId: is.integer({ min: 0 }),
};

/** `StorageIds` that are stored in the hard state. `write` persists a hard state with the given IDs. */
export class RecordedStorageIds implements StorageIds {
  readonly known: Map<string, number> = new Map();
  readonly #write: (storageIds: Required<HardStateRecord>["births"]) => Promise<void>;

  constructor(write: (storageIds: Required<HardStateRecord>["births"]) => Promise<void>) {
    this.#write = write;
  }

  load({ births = {} }: HardStateRecord): void {
    for (const [node, id] of Object.entries(births)) this.known.set(node, id);
  }

  note(node: string, storageId: number): Promise<void> {
    this.known.set(node, storageId);
    return this.#write(Object.fromEntries(this.known));
  }
}

/** Encodes the record as JSON. It is written only once per election, and operators can read it. */
export function encodeHardState(record: HardStateRecord): Uint8Array {
  return new TextEncoder().encode(JSON.stringify({ version: 1, ...record }));
}

/** @throws {ReplicationError} `damaged`. */
export function decodeHardState(bytes: Uint8Array): HardStateRecord {
  const record = parseStoredRecord<HardStateRecord>("the hard state", bytes, RECORD_RULES);
  return { ...record, votedFor: record.votedFor };
}

/** Opens or creates the hard-state log in a node's data directory. */
export function openHardStates(
  directory: string,
  dependencies: WalDependencies,
  open: typeof openWal = openWal,
): Promise<Wal> {
  return open({ directory: `${directory}/hard-state`, segmentBytes: SEGMENT_BYTES }, dependencies);
}

/**
 * Returns the last record of a hard-state log, or `undefined` if it is empty.
 *
 * @throws {ReplicationError} `damaged`.
 */
export async function lastHardState(log: Wal): Promise<HardStateRecord | undefined> {
  if (log.lastIndex < log.firstIndex) return undefined;
  let last: HardStateRecord | undefined;
  for await (const { record } of log.read(log.lastIndex)) last = decodeHardState(record);
  return last;
}

/**
 * Brings the record up to date after `recoverRaft`, which writes only to the log so that it is
 * atomic. Nothing else appends an entry before its term is in the hard state, so a last entry with
 * a later term reveals a recovery. The other voters' storage IDs are then dropped, because those
 * nodes must rejoin with new data.
 */
export function sinceRecovery(record: HardStateRecord, { last, base }: RaftLog): HardStateRecord {
  if (last.term <= record.term || last.index === base.index) return record;
  const own = Object.entries(record.births ?? {}).filter(
    ([name]) => name === record.nodeId || name === CLUSTER_ID_KEY,
  );
  return { ...record, term: last.term, votedFor: undefined, births: Object.fromEntries(own) };
}
