/** Keeps a state within the limits of V8, so that each replica can apply, store and load it. */
import { ReplicationError } from "../../replication-error.ts";

/** V8 throws if a Map or a Set would exceed this. */
const MAX_TABLE_SIZE = 2 ** 24;

const LIMITS = {
  /** Leaves room for deleted entries, so that `insert` rarely rebuilds the collection. */
  map: [16_000_000, "a Map", "entries"],
  set: [16_000_000, "a Set", "members"],
  /** From 2^23, V8 renumbers all properties for each new one. */
  object: [8_000_000, "an object", "properties"],
  /** V8 grows an array by half, and cannot allocate 2^27 elements. */
  array: [80_000_000, "an array", "elements"],
  /** A snapshot has up to three bytes for each, and at most 2^29 can be decoded. */
  string: [160_000_000, "a string", "characters"],
  /** The encoder of a snapshot numbers them in a Map. */
  state: [16_000_000, "the state and its timers", "objects"],
} as const;

/** Call it only for a value that grows, so that a larger one can shrink. */
export function requireWithinLimit(kind: keyof typeof LIMITS, count: number): void {
  const limit = LIMITS[kind];
  if (count <= limit[0]) return;
  const [most, subject, unit] = limit;
  const message = `${subject} can have at most ${most} ${unit}, and this call would make it ${count}; delete some`;
  throw new ReplicationError("too-large", message);
}

/** Thrown for writes that an earlier release has logged, and that no replica can apply. */
export class OverflowError extends Error {}

/** Whether a collection can take `growth` more entries. */
export function hasRoom(collection: { readonly size: number }, growth: number): boolean {
  return collection.size + growth <= MAX_TABLE_SIZE;
}

/**
 * Adds to a Map or a Set that has room. Deleted entries count toward V8's limit until they are half
 * of the table, so it may throw although the size is lower. The collection is then rebuilt.
 */
export function insert(
  collection: Map<unknown, unknown> | Set<unknown>,
  key: unknown,
  value: unknown,
): void {
  try {
    put(collection, key, value);
  } catch {
    const keys = [...collection.keys()];
    const values = collection instanceof Map ? [...collection.values()] : keys;
    collection.clear();
    for (let at = 0; at < keys.length; at++) put(collection, keys[at], values[at]);
    put(collection, key, value);
  }
}

function put(collection: Map<unknown, unknown> | Set<unknown>, key: unknown, value: unknown): void {
  if (collection instanceof Map) collection.set(key, value);
  else collection.add(key);
}
