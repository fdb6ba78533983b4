import type { NewRecord, StoredRecord } from "../core/record-batch.ts";
import type { JobState } from "../core/state.ts";
import { asBuffer } from "../packing.ts";
import { QueueError, requireInteger } from "../queue-error.ts";

/** How the values of a topic become bytes. Null stands for no value: a tombstone, which deletes its key. */
export interface Codec<T> {
  /** What it returns must not change afterwards. */
  encode(value: T): Uint8Array | null;
  decode(bytes: Uint8Array | null): T;
}

export interface NewMessage<T> {
  readonly value: T;
  /** Messages of one key go to one partition, the same that Kafka's Java client chooses. */
  readonly key?: string | Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
  /** In place of the key's. */
  readonly partition?: number;
  /** Milliseconds since 1970. @default now */
  readonly timestampMs?: number;
  /** For so long `work` lets it wait. All other readers get it at once. */
  readonly delayMs?: number;
}

export interface Message<T> {
  readonly value: T;
  /** As UTF-8, and as it is. */
  readonly key: string | undefined;
  readonly keyBytes: Uint8Array | undefined;
  /** As UTF-8; of a name that is there twice, the last. */
  readonly headers: Readonly<Record<string, string>>;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
}

const DUE_AT = "quorate-due-at";
const DELAY = "quorate-delay-ms";
/** In the year 10000. */
const LAST_MS = 253_402_300_800_000;
const STRICT = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Values as JSON; `null` is a tombstone. */
export function json<T = unknown>(): Codec<T> {
  return {
    encode: (value) => {
      const written = JSON.stringify(value) as string | undefined;
      if (written === undefined)
        throw new QueueError(
          "invalid-option",
          `a message needs a value that JSON has, not ${typeof value}`,
        );
      return value === null ? null : Buffer.from(written);
    },
    decode: (stored) => (stored && JSON.parse(STRICT.decode(stored))) as T,
  };
}

/** Values as UTF-8. */
export function text(): Codec<string | null> {
  return { encode: copyOf, decode: (stored) => stored && STRICT.decode(stored) };
}

/** Values as they are. */
export function bytes(): Codec<Uint8Array | null> {
  return { encode: copyOf, decode: (stored) => stored };
}

/** Whoever has published something may use its memory again at once. */
function copyOf(value: string | Uint8Array | null): Buffer | null {
  if (value === null) return null;
  if (typeof value === "string" || value instanceof Uint8Array) return Buffer.from(value);
  throw new QueueError(
    "invalid-option",
    `a key, header or plain value is text or bytes, not ${typeof value}`,
  );
}

export function encodeHeaders(headers: Readonly<Record<string, string>>): NewRecord["headers"] {
  return Object.entries(headers).map(([name, value]) => [Buffer.from(name), copyOf(value)]);
}

export function recordOf<T>(message: NewMessage<T>, codec: Codec<T>, nowMs: number): NewRecord {
  const {
    key = null,
    value,
    headers = {},
    timestampMs = Math.max(0, nowMs),
    delayMs = 0,
  } = message;
  requireInteger("timestampMs", timestampMs, 0, LAST_MS);
  requireInteger("delayMs", Math.ceil(delayMs), 0);
  const all =
    delayMs > 0 ? { ...headers, [DUE_AT]: `${nowMs + delayMs}`, [DELAY]: `${delayMs}` } : headers;
  return { key: copyOf(key), value: codec.encode(value), headers: encodeHeaders(all), timestampMs };
}

/** @throws {QueueError} `undecodable`. */
export function messageOf<T>(record: StoredRecord, partition: number, codec: Codec<T>): Message<T> {
  const { key, offset, timestampMs } = record;
  try {
    return {
      value: codec.decode(record.value),
      key: key ? textOf(key) : undefined,
      keyBytes: key ?? undefined,
      headers: headersOf(record),
      partition,
      offset,
      timestampMs,
    };
  } catch (cause) {
    const message = `message ${offset} of partition ${partition} cannot be decoded: ${(cause as Error).message}`;
    throw new QueueError("undecodable", message, { cause });
  }
}

/** Of a message that nobody has worked on yet. */
export function newJobOf(record: StoredRecord): JobState {
  const headers = headersOf(record);
  const [dueAtMs, delayMs] = [Number(headers[DUE_AT]), Number(headers[DELAY])];
  return Number.isFinite(dueAtMs + delayMs) ? [0, dueAtMs, delayMs] : [0];
}

function headersOf({ headers }: StoredRecord): Record<string, string> {
  return Object.fromEntries(
    headers.map(([name, value]) => [textOf(name), value ? textOf(value) : ""]),
  );
}

function textOf(stored: Uint8Array): string {
  return asBuffer(stored).toString();
}

/** By Austin Appleby's MurmurHash2, with Kafka's seed. */
export function partitionFor(key: Uint8Array, partitions: number): number {
  const FACTOR = 0x5b_d1_e9_95;
  const data = asBuffer(key);
  const rest = data.length % 4;
  let hash = 0x97_47_b2_8c ^ data.length;
  for (let at = 0; at < data.length - rest; at += 4) {
    const word = Math.imul(data.readInt32LE(at), FACTOR);
    hash = Math.imul(hash, FACTOR) ^ Math.imul(word ^ (word >>> 24), FACTOR);
  }
  if (rest > 0) hash = Math.imul(hash ^ data.readUIntLE(data.length - rest, rest), FACTOR);
  hash = Math.imul(hash ^ (hash >>> 13), FACTOR);
  return ((hash ^ (hash >>> 15)) & 0x7f_ff_ff_ff) % partitions;
}
