import type { StateCodec } from "../src/core/state/layer.ts";

/**
 * Encodes state as JSON, so that the bytes depend only on the values. V8's structured clone has two
 * encodings for an integer, which would make a replayed seed write different bytes.
 */
export const textCodec: StateCodec = {
  encode: (value) => Buffer.from(JSON.stringify(tagged(value))),
  decode: (bytes) => untagged(JSON.parse(Buffer.from(bytes).toString())),
};

/**
 * Reads checkpoints as if 0.2.0 had written them, which did not store the time that it had closed.
 * Records for that time are then accepted, and must not be late.
 */
export const reopeningCodec: StateCodec = {
  ...textCodec,
  decode(bytes) {
    const value = textCodec.decode(bytes);
    delete Object(value).closedThroughMs;
    return value;
  },
};

/** A value that JSON cannot represent becomes an object with one of these keys. */
const MAP = "$map";
const NUMBER = "$number";
const NOTHING = "$nothing";

function tagged(value: unknown): unknown {
  if (value === undefined) return { [NOTHING]: true };
  if (typeof value === "number") {
    return Number.isFinite(value) ? value : { [NUMBER]: String(value) };
  }
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(tagged);
  if (value instanceof Map) {
    return { [MAP]: [...value].map(([key, one]) => [tagged(key), tagged(one)]) };
  }
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, tagged(one)]));
}

function untagged(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(untagged);
  if (NOTHING in value) return undefined;
  if (NUMBER in value) return Number(value[NUMBER]);
  if (MAP in value) {
    const entries = value[MAP] as readonly (readonly [unknown, unknown])[];
    return new Map(entries.map(([key, one]) => [untagged(key), untagged(one)]));
  }
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, untagged(one)]));
}
