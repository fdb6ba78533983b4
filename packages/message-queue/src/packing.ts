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

/** Name of the state's large maps. Their values are tuples of numbers that are never mutated. */
const JOBS_FIELD = "jobs";

export function pack(value: unknown): Buffer {
  const parts: Uint8Array[] = [];
  const text = Buffer.from(`    ${JSON.stringify(flatten(value, parts))}`);
  text.writeUInt32BE(text.length);
  return parts.length === 0 ? text : Buffer.concat([text, ...parts]);
}

/**
 * Same as `pack`, for a state with many jobs. Captures `value` immediately, and returns a function
 * that serializes it in short steps. Changes after the capture do not affect the result.
 */
export function captureForPacking(value: unknown): (clock: Clock) => Promise<Buffer> {
  const parts: Uint8Array[] = [];
  const writer = new StepwiseWriter();
  const writeJson = writer.capture(flatten(value, parts, writer));
  const bytes = Buffer.concat(parts);
  return async (clock) => {
    const packed = Buffer.concat([Buffer.alloc(4), ...(await writeJson(clock)), bytes]);
    packed.writeUInt32BE(packed.length - bytes.length);
    return packed;
  };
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
  if (value instanceof Uint8Array) {
    parts.push(value);
    return { $bytes: value.length };
  }
  const flat: Record<string, unknown> = { ...value };
  for (const name in flat) {
    const field = flat[name];
    if (writer && name === JOBS_FIELD && field instanceof Map) {
      const keys = Array.from(field.keys());
      const values = Array.from(field.values());
      flat[name] = { $map: writer.list(keys.length, (at) => [keys[at], values[at]]) };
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

/** Same as `unpack`. It works in short steps if `captureForPacking` produced the bytes. */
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
