import { STORAGE_IDS_RULE, parseStoredRecord } from "@quorate/replication/internal";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { Zxid } from "../core/message.ts";

/** A record among the entries of the write-ahead log. It holds all of a node's other state. */
export interface Marker {
  readonly nodeId: string;
  /** The initial voters. */
  readonly voters: readonly string[];
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
  /** The storage IDs and the cluster ID. */
  readonly ids: Readonly<Record<string, number>>;
  /** The index of the entry before this record. It numbers the entries that have no earlier marker. */
  readonly previousIndex: number;
  /** The history continues after this zxid. Entries beyond it are void, and all if it is not among them. */
  readonly after: Zxid;
}

/** No entry starts with this byte. */
const MARKER_BYTE = 16;

const COUNT = required(is.integer({ min: 0 }));
const RULES: OptionRules<Marker> = {
  nodeId: required(is.nonEmptyString),
  voters: required(is.arrayOf(is.string)),
  acceptedEpoch: COUNT,
  currentEpoch: COUNT,
  ids: required(STORAGE_IDS_RULE),
  previousIndex: COUNT,
  after: required(is.options<Zxid>({ index: COUNT, term: COUNT })),
};

export function encodeMarker(marker: Marker): Uint8Array {
  const json = JSON.stringify({ version: 1, ...marker });
  return new TextEncoder().encode(String.fromCharCode(MARKER_BYTE) + json);
}

/**
 * Returns undefined if the record is an entry.
 *
 * @throws {ReplicationError} `damaged`.
 */
export function decodeMarker(record: Uint8Array): Marker | undefined {
  if (record[0] !== MARKER_BYTE) return undefined;
  return parseStoredRecord<Marker>("a marker of the log", record.subarray(1), RULES);
}
