/**
 * The serialization of commands, responses and the state: plain data with maps and bytes.
 *
 * The format is a 4-byte length, JSON up to that length, and then all byte arrays. In the JSON, a
 * byte array is `{"$bytes":length}` and a map is `{"$map":entries}`. Names that users choose must be
 * keys of maps, never of objects.
 */
import type { Clock } from "@quorate/runtime";
import { QueueError, type QueueErrorCode } from "./queue-error.ts";
import { pacer, parseLists, slicesOf, StepwiseWriter } from "./stepwise-json.ts";

type Entry = readonly [key: unknown, value: unknown];

/** Name of the large maps in the state, and of the large arrays in a backup. Items are immutable. */
const JOBS_FIELD = "jobs";
const CHUNK_BYTES = 1_024 * 1_024;

export function pack(value: unknown): Buffer {
  const parts: Uint8Array[] = [];
  // The four spaces make room for the length.
  const text = Buffer.from(`    ${JSON.stringify(flatten(value, parts))}`);
  text.writeUInt32BE(text.length);
  return parts.length === 0 ? text : Buffer.concat([text, ...parts]);
}

/** A byte array in several pieces. It is packed like their concatenation, but never copied whole. */
export class Pieces {
  readonly all: readonly Uint8Array[];
  readonly length: number;

  constructor(all: readonly Uint8Array[]) {
    this.all = all;
    this.length = all.reduce((sum, { length }) => sum + length, 0);
  }

  /** Yields the same bytes, with small pieces combined. */
  *chunks(): Generator<Uint8Array> {
    const small: Uint8Array[] = [];
    let length = 0;
    for (const piece of this.all) {
      for (let from = 0; from < piece.length; from += CHUNK_BYTES) {
        const part = piece.subarray(from, from + CHUNK_BYTES);
        small.push(part);
        length += part.length;
        if (length < CHUNK_BYTES) continue;
        yield Buffer.concat(small.splice(0));
        length = 0;
      }
    }
    if (length > 0) yield Buffer.concat(small);
  }
}

/** Same as `pack`, but the result shares the memory of the byte arrays in `value`. */
export function packInPieces(value: unknown): Pieces {
  const parts: Uint8Array[] = [];
  return withLength([Buffer.from(JSON.stringify(flatten(value, parts)))], parts);
}

/**
 * Same as `pack`, for a state with many jobs. Captures `value` immediately, and returns a function
 * that serializes it in short steps. Later changes to its maps and bytes do not affect the result.
 */
export function captureForPacking(value: unknown): (clock: Clock) => Promise<Pieces> {
  const parts: Uint8Array[] = [];
  const writer = new StepwiseWriter();
  const writeJson = writer.capture(flatten(value, parts, writer));
  const bytes = Buffer.concat(parts);
  return async (clock) => withLength(await writeJson(clock), [bytes]);
}

function withLength(json: readonly Uint8Array[], parts: readonly Uint8Array[]): Pieces {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(length.length + new Pieces(json).length);
  return new Pieces([length, ...json, ...parts]);
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

function flatten(value: unknown, parts: Uint8Array[], writer?: StepwiseWriter): unknown {
  if (!isObject(value)) return value;
  if (Array.isArray(value))
    return value.some(isObject) ? value.map((each) => flatten(each, parts, writer)) : value;
  if (value instanceof Map) {
    const entries: Entry[] = [];
    for (const [key, each] of value) entries.push([key, flatten(each, parts, writer)]);
    return { $map: entries };
  }
  if (value instanceof Uint8Array || value instanceof Pieces) {
    for (const piece of value instanceof Pieces ? value.all : [value]) parts.push(piece);
    return { $bytes: value.length };
  }
  const flat: Record<string, unknown> = { ...value };
  for (const name in flat) {
    const field = flat[name];
    if (writer && name === JOBS_FIELD && field instanceof Map) {
      const keys = Array.from(field.keys());
      const values = Array.from(field.values());
      flat[name] = { $map: writer.list(keys.length, (at) => [keys[at], values[at]]) };
    } else if (writer && name === JOBS_FIELD && Array.isArray(field)) {
      flat[name] = writer.list(field.length, (at) => field[at]);
    } else {
      flat[name] = flatten(field, parts, writer);
    }
  }
  return flat;
}

/** The byte arrays in the result share the memory of `packed`. */
export function unpack(packed: Uint8Array): unknown {
  const bytes = asBuffer(packed);
  return revive(bytes.toString("utf8", 4, bytes.readUInt32BE()), bytes, []);
}

/** Same as `unpack`. It takes short steps for the job maps that `captureForPacking` wrote. */
export async function unpackInSteps(packed: Uint8Array, clock: Clock): Promise<unknown> {
  const bytes = asBuffer(packed);
  const { text, lists } = await parseLists(bytes.subarray(4, bytes.readUInt32BE()), clock);
  const pace = pacer(clock);
  const maps: Map<unknown, unknown>[] = [];
  for (const list of lists) {
    const map = new Map();
    for (const slice of slicesOf(list as Entry[])) {
      for (const [key, value] of slice) map.set(key, value);
      await pace(slice.length);
    }
    maps.push(map);
  }
  return revive(text, bytes, maps);
}

/** @param maps The maps that `json` refers to with `$list`. */
function revive(json: string, packed: Buffer, maps: readonly unknown[]): unknown {
  let at = packed.readUInt32BE();
  const visit = (value: unknown): unknown => {
    if (!isObject(value)) return value;
    if (Array.isArray(value)) {
      for (let index = 0; index < value.length; index++)
        if (isObject(value[index])) value[index] = visit(value[index]);
      return value;
    }
    if ("$map" in value) {
      const entries = value.$map as Entry[] | { readonly $list: number };
      return Array.isArray(entries) ? new Map(visit(entries) as Entry[]) : maps[entries.$list];
    }
    if ("$bytes" in value) return packed.subarray(at, (at += value.$bytes as number));
    const fields = value as Record<string, unknown>;
    for (const name in fields) fields[name] = visit(fields[name]);
    return fields;
  };
  return visit(JSON.parse(json));
}

/** Returns a `Buffer` that shares the memory of `bytes`. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** The response to a call: its value, or the error with which it was rejected. */
export interface CallResponse {
  readonly value?: unknown;
  readonly refusal?: { readonly code: QueueErrorCode; readonly message: string };
}

/** @throws `error` itself, unless it is a `QueueError`. */
export function errorResponseOf(error: unknown): CallResponse {
  if (!(error instanceof QueueError)) throw error;
  return { refusal: { code: error.code, message: error.message } };
}

/** @throws {QueueError} The error in the response. */
export function valueOf({ value, refusal }: CallResponse): unknown {
  if (refusal) throw new QueueError(refusal.code, refusal.message);
  return value;
}
