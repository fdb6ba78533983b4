/** The stored form of the metadata. All of its keys start with a zero byte. */
import { type Compare, type KeyRange, type KeyValue, utf8, value, version } from "@quorate/kv";
import { describeKey, type Key, type Ownership, STATES } from "./core/ownership.ts";
import { bytesOf, keyOf } from "./keys.ts";
import { ShardingError } from "./sharding-error.ts";

/** Followed by the first key of a range. */
const RECORD_PREFIX = "\0shards/";
/** Holds `GroupState.lastAdmission`. */
export const ADMISSION_KEY = "\0created";
/** Holds the name of the group that `initialize` chose. */
export const VOTE_KEY = "\0initial";
/** Exists in a group that `initialize` was called for. It is written before any vote. */
export const CANDIDATE_KEY = "\0candidate";

export const ALL_RECORDS: KeyRange = { key: RECORD_PREFIX, rangeEnd: "\0shards0" };

export function recordKey(start: Key): Uint8Array {
  return bytesOf(RECORD_PREFIX + start);
}

/** Returns the first key of a stored record's range. */
export function startOf(stored: Pick<KeyValue, "key">): Key {
  return keyOf(stored.key).slice(RECORD_PREFIX.length);
}

/** Returns the keys of the records whose ranges start at or before `key`. */
export function recordsUpTo(key: Key): KeyRange {
  return { key: RECORD_PREFIX, rangeEnd: bytesOf(`${RECORD_PREFIX + key}\0`) };
}

/** Equal records have equal encodings, so a transaction can compare them by value. */
export function encodeRecord({ state, end, id, to }: Ownership): string {
  return JSON.stringify({ state, end, id, to });
}

/** @throws {ShardingError} `corrupt`. */
export function decodeRecord(group: string, stored: Pick<KeyValue, "key" | "value">): Ownership {
  const start = startOf(stored);
  const { state, end, id, to } = parseFields(utf8(stored.value));
  const known = STATES.find((each) => each === state);
  if (known && typeof end === "string" && (end === "" || end > start) && typeof id === "string") {
    if (typeof to === "string") return { group, start, end, state: known, id, to };
    if (to === undefined && known !== "moved") return { group, start, end, state: known, id };
  }
  throw new ShardingError(
    "corrupt",
    `the ownership record of the range at ${describeKey(start)} in ${group} is invalid`,
  );
}

function parseFields(text: string): Readonly<Record<string, unknown>> {
  try {
    return (JSON.parse(text) as Record<string, unknown> | null) ?? {};
  } catch {
    return {};
  }
}

/** Returns a compare that is true while the record exists. */
export function recordExists(record: Ownership): Compare {
  return value(recordKey(record.start), "=", encodeRecord(record));
}

/** Returns a compare that is true until the group admits another range. */
export function lastAdmissionIs(id: string | undefined): Compare {
  return id === undefined ? version(ADMISSION_KEY, "=", 0) : value(ADMISSION_KEY, "=", id);
}
