// The public shapes of messages, and their conversion to and from stored records.
import { findJsonLoss } from "@quorate/runtime/internal";
import {
  describeKind,
  is,
  messageOf as errorMessageOf,
  type OptionRules,
  type Rule,
} from "@quorate/runtime/options/internal";
import { NEW_JOB, timedJob } from "../core/job-state.ts";
import type { NewRecord } from "../core/record-batch.ts";
import type { JobState } from "../core/state.ts";
import { asBuffer } from "../packing.ts";
import { QueueError, validate } from "../queue-error.ts";
import { RETRY_GROUP_HEADER } from "../records.ts";

/** Converts a topic's values to and from bytes. `null` is a tombstone, which deletes its key. */
export interface Codec<T> {
  /** The returned bytes must not be modified afterwards. */
  encode(value: T): Uint8Array | null;
  /** An exception is reported to the reader as `undecodable`. */
  decode(bytes: Uint8Array | null): T;
}

/** A message to publish. */
export interface NewMessage<T> {
  readonly value: T;
  /** Messages with the same key go to the same partition, the one that Kafka's Java client picks. */
  readonly key?: string | Uint8Array;
  /** Names that start with `quorate-` are reserved. */
  readonly headers?: Readonly<Record<string, string>>;
  /**
   * Overrides the partition that the key selects. The jobs that name the same partition go to one
   * worker at a time.
   */
  readonly partition?: number;
  /** Milliseconds since 1970. @default now */
  readonly timestampMs?: number;
  /** Workers wait this long before they run the job. Other readers get it immediately. @default 0 */
  readonly delayMs?: number;
  /**
   * Prevents duplicates. Nothing is stored while the topic has a job with this ID that is
   * unfinished, or within its `deduplicateForMs`. After that window, the job's own handler may
   * reuse the ID, and groups without workers do not hold it once another group has finished the job.
   * From 1 to 1,024 characters.
   */
  readonly jobId?: string;
  /**
   * How long `jobId` prevents duplicates even if its job has finished, counted from when the
   * message is stored.
   *
   * @default a day; with `replace`, `delayMs` plus a day
   */
  readonly deduplicateForMs?: number;
  /**
   * Atomically replaces the job with the same `jobId`, if it exists. If a worker of any group has
   * received that job, nothing is stored, and the outcome has `duplicate`. @default false
   */
  readonly replace?: boolean;
  /**
   * Rejects the message if a group of workers has this many unfinished jobs in its partition.
   *
   * @default no limit
   */
  readonly maxLag?: number;
}

/** A message that was read from a topic. */
export interface Message<T> {
  readonly value: T;
  /** The key, decoded as UTF-8. */
  readonly key: string | undefined;
  /** The key as it is stored. */
  readonly keyBytes: Uint8Array | undefined;
  /** The headers, decoded as UTF-8. If a name occurs twice, the last value is used. */
  readonly headers: Readonly<Record<string, string>>;
  readonly partition: number;
  readonly offset: number;
  /** Milliseconds since 1970, as set by the publisher. */
  readonly timestampMs: number;
  /** Present if the message was published with a job ID. */
  readonly jobId?: string;
}

export const DUE_AT_HEADER = "quorate-due-at";
export const DELAY_HEADER = "quorate-delay-ms";
export const JOB_ID_HEADER = "quorate-job-id";
const MAX_JOB_ID_LENGTH = 1_024;
/** The start of the year 10000. */
const MAX_TIMESTAMP_MS = 253_402_300_800_000;
const STRICT_UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const LONE_SURROGATE = /\p{Cs}/u;

const NULL = is.oneOf(null);
const TEXT_OR_BYTES = is.either(is.string, is.bytes, NULL);
const MESSAGE_RULES: OptionRules<Partial<NewMessage<unknown> & Message<unknown>>> & {
  readonly [key: string]: Rule;
} = {
  value: is.anything,
  key: TEXT_OR_BYTES,
  headers: {
    expected: "an object of strings",
    accepts: (value) => Object.prototype.toString.call(value) === "[object Object]",
  },
  partition: is.either(is.integer({ min: 0 }), NULL),
  timestampMs: is.integer({ min: 0, max: MAX_TIMESTAMP_MS }),
  delayMs: is.either(is.number({ min: 0, max: Number.MAX_SAFE_INTEGER }), NULL),
  jobId: {
    expected: `a well-formed string of 1 to ${MAX_JOB_ID_LENGTH} characters`,
    // UTF-8 encodes all lone surrogates alike, so different IDs would count as duplicates.
    accepts: (value) =>
      typeof value === "string" &&
      value.length > 0 &&
      value.length <= MAX_JOB_ID_LENGTH &&
      !LONE_SURROGATE.test(value),
  },
  deduplicateForMs: is.integer({ min: 1 }),
  replace: is.boolean,
  maxLag: is.integer({ min: 1 }),
  // A received message or job may be published as it is.
  keyBytes: is.anything,
  offset: is.anything,
  attempt: is.anything,
  interruptions: is.anything,
  signal: is.anything,
};

/**
 * Encodes values as JSON. `null` is a tombstone. Encoding throws `invalid-option` for a value whose
 * data JSON would lose, such as a `Set`, a `Map` or `NaN`.
 */
export function json<T = unknown>(): Codec<T> {
  return {
    encode: (value) => (value === null ? null : Buffer.from(stringify(value))),
    decode: (stored) => (stored && JSON.parse(STRICT_UTF8.decode(stored))) as T,
  };
}

function stringify(value: unknown): string {
  let encoded: string | undefined;
  let loss: string | undefined;
  try {
    encoded = JSON.stringify(value);
    loss = findJsonLoss(value);
  } catch (cause) {
    const message = `value cannot be encoded as JSON: ${errorMessageOf(cause)}`;
    throw new QueueError("invalid-option", message, { cause });
  }
  if (loss)
    throw new QueueError("invalid-option", `JSON cannot represent ${loss}; convert it first`);
  if (encoded !== undefined) return encoded;
  throw new QueueError("invalid-option", `value must be a JSON value, not ${describeKind(value)}`);
}

/** Encodes strings as UTF-8. `null` is a tombstone. */
export function text(): Codec<string | null> {
  return {
    encode: (value) => copyOf("value", value),
    decode: (stored) => stored && STRICT_UTF8.decode(stored),
  };
}

/** Stores bytes unchanged. `null` is a tombstone. */
export function bytes(): Codec<Uint8Array | null> {
  return { encode: (value) => copyOf("value", value), decode: (stored) => stored };
}

/** Copies, so that the caller may reuse its buffer as soon as `publish` returns. */
function copyOf(name: string, value: string | Uint8Array | null): Buffer | null {
  validate.argument(name, value, TEXT_OR_BYTES);
  return value === null ? null : Buffer.from(value);
}

export function encodeHeaders(headers: Readonly<Record<string, string>>): NewRecord["headers"] {
  return Object.entries(headers).map(([name, value]) => [
    Buffer.from(name),
    copyOf(`headers.${name}`, value),
  ]);
}

const SCHEMA_ADVICE =
  'this schema may take bytes, so it is used as a codec. To validate JSON with it, pass { "~standard": schema["~standard"] }';

function encode<T>(codec: Codec<T>, value: T): ReturnType<Codec<T>["encode"]> {
  try {
    return codec.encode(value);
  } catch (cause) {
    // Zod throws this for a schema with `preprocess`, which can never encode.
    if ((cause as Error | undefined)?.name !== "ZodEncodeError") throw cause;
    throw new QueueError("invalid-option", SCHEMA_ADVICE, { cause });
  }
}

/** Validates a message and encodes it. @throws {QueueError} `invalid-option`. */
export function recordOf<T>(message: NewMessage<T>, codec: Codec<T>, nowMs: number): NewRecord {
  if (!isValidPlainObject(message)) {
    validate.argument("the message", message, is.object("an object such as { value: ... }"));
    validate.options<object>("publish", message, MESSAGE_RULES);
  }
  if (message.deduplicateForMs !== undefined && message.jobId === undefined)
    throw new QueueError("invalid-option", "deduplicateForMs has no effect without a jobId");
  if (message.replace && message.jobId === undefined)
    throw new QueueError("invalid-option", "replace needs the jobId of the job to replace");
  const { key = null, timestampMs = Math.max(0, nowMs) } = message;
  const value = encode(codec, message.value) ?? null;
  if (value !== null && !is.bytes.accepts(value)) {
    const problem = `the codec's encode must return a Uint8Array or null, not ${describeKind(value)}`;
    throw new QueueError(
      "invalid-option",
      "~standard" in codec ? `${problem}; ${SCHEMA_ADVICE}` : problem,
    );
  }
  const headers = encodeHeaders(headersToStore(message, nowMs));
  const isPinned = typeof message.partition === "number";
  return { key: copyOf("key", key), value, headers, timestampMs, isPinned };
}

/** A fast path for the usual message, because `validate.options` visits every rule. */
function isValidPlainObject(message: unknown): boolean {
  if (!message || Object.getPrototypeOf(message) !== Object.prototype) return false;
  for (const name in message) {
    const value: unknown = Reflect.get(message, name);
    if (value === undefined) continue;
    if (!Object.hasOwn(MESSAGE_RULES, name) || !MESSAGE_RULES[name]?.accepts(value)) return false;
  }
  return true;
}

function headersToStore(message: NewMessage<unknown>, nowMs: number): Record<string, string> {
  const { jobId, delayMs = 0 } = message;
  const headers = { ...message.headers };
  if (message.headers) {
    // A handler may forward its job's headers. These two describe that job, not the new message.
    delete headers[RETRY_GROUP_HEADER];
    delete headers[JOB_ID_HEADER];
  }
  if (delayMs > 0) {
    headers[DUE_AT_HEADER] = `${nowMs + delayMs}`;
    headers[DELAY_HEADER] = `${delayMs}`;
  }
  if (jobId !== undefined) headers[JOB_ID_HEADER] = jobId;
  return headers;
}

/** Decodes a record. @throws {QueueError} `undecodable`. */
export function messageOf<T>(
  record: NewRecord & { readonly offset: number },
  partition: number,
  codec: Codec<T>,
): Message<T> {
  const { key, offset, timestampMs } = record;
  let value: T;
  try {
    value = codec.decode(record.value);
  } catch (cause) {
    const problem = `message ${offset} of partition ${partition} cannot be decoded: ${errorMessageOf(cause)}`;
    throw new QueueError("undecodable", problem, { cause });
  }
  const headers = headersOf(record);
  const message = {
    value,
    key: key ? textOf(key) : undefined,
    keyBytes: key ?? undefined,
    headers,
    partition,
    offset,
    timestampMs,
  };
  const jobId = headers[JOB_ID_HEADER];
  return jobId === undefined ? message : Object.assign(message, { jobId });
}

/** Returns the state of a job that no worker has attempted yet. */
export function newJobOf(record: NewRecord): JobState {
  if (record.headers.length === 0) return NEW_JOB;
  const headers = headersOf(record);
  const dueAtMs = Number(headers[DUE_AT_HEADER]);
  const delayMs = Number(headers[DELAY_HEADER]);
  return Number.isFinite(dueAtMs + delayMs) ? timedJob(0, dueAtMs, delayMs) : NEW_JOB;
}

/** Decodes a record's headers as UTF-8. If a name occurs twice, the last value is used. */
export function headersOf({ headers }: NewRecord): Record<string, string> {
  return Object.fromEntries(
    headers.map(([name, value]) => [textOf(name), value ? textOf(value) : ""]),
  );
}

function textOf(stored: Uint8Array): string {
  return asBuffer(stored).toString();
}

/** Returns a key's partition as Kafka's Java client does: Austin Appleby's MurmurHash2. */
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
