import { QueueError, type QueueErrorCode } from "./queue-error.ts";

/**
 * Plain data with maps and bytes, as commands, answers and the state are: the length of a JSON text, that text, and
 * then the bytes, each of which stands in the text as its length. Users' names are keys of maps, never of objects.
 */
export function pack(value: unknown): Buffer {
  const parts: Uint8Array[] = [];
  const text = Buffer.from(`    ${JSON.stringify(flattened(value, parts))}`);
  text.writeUInt32BE(text.length);
  return parts.length === 0 ? text : Buffer.concat([text, ...parts]);
}

function flattened(value: unknown, parts: Uint8Array[]): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map((each) => flattened(each, parts));
  if (value instanceof Map) return { $map: flattened([...value], parts) };
  if (value instanceof Uint8Array) {
    parts.push(value);
    return { $bytes: value.length };
  }
  const flat: Record<string, unknown> = { ...value };
  for (const name in flat) flat[name] = flattened(flat[name], parts);
  return flat;
}

/** The bytes in what it returns share the memory of `packed`. */
export function unpack(packed: Uint8Array): unknown {
  const bytes = asBuffer(packed);
  let at = bytes.readUInt32BE();
  const revived = (value: unknown): unknown => {
    if (typeof value !== "object" || value === null) return value;
    if (Array.isArray(value)) return value.map(revived);
    if ("$map" in value) return new Map(revived(value.$map) as [unknown, unknown][]);
    if ("$bytes" in value) return bytes.subarray(at, (at += value.$bytes as number));
    const fields = value as Record<string, unknown>;
    for (const name in fields) fields[name] = revived(fields[name]);
    return fields;
  };
  return revived(JSON.parse(bytes.toString("utf8", 4, at)));
}

/** The same memory. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** What came of a call: its value, or why it was refused. */
export interface CallResponse {
  readonly value?: unknown;
  readonly refusal?: { readonly code: QueueErrorCode; readonly message: string };
}

/** @throws `error`, unless it is one of ours. */
export function errorResponseOf(error: unknown): CallResponse {
  if (!(error instanceof QueueError)) throw error;
  return { refusal: { code: error.code, message: error.message } };
}

/** @throws {QueueError} the refusal. */
export function valueOf({ value, refusal }: CallResponse): unknown {
  if (refusal) throw new QueueError(refusal.code, refusal.message);
  return value;
}
