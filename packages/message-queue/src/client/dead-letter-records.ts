// The format of a dead letter: the job's record, with headers appended that describe its failure.
// `quorate-origin` is the first of these. If a job has several such sets, the last one counts.
import { messageOf as errorMessageOf } from "@quorate/runtime/options/internal";
import type { NewRecord, StoredRecord } from "../core/record-batch.ts";
import { asBuffer } from "../packing.ts";
import { RETRY_GROUP_HEADER } from "../records.ts";
import {
  bytes,
  type Codec,
  DELAY_HEADER,
  DUE_AT_HEADER,
  encodeHeaders,
  headersOf,
  type Message,
  messageOf,
} from "./messages.ts";

/** Where and why a job failed. */
export interface JobFailure {
  /** The location of the job's message. */
  readonly origin: { readonly topic: string; readonly partition: number; readonly offset: number };
  /** The group whose worker dead-lettered the job. */
  readonly group: string;
  readonly attempts: number;
  /** The error of the last attempt. */
  readonly error: string;
  /** The error's stack trace, if it was recorded. */
  readonly stack: string | undefined;
}

/** A job that has used all its attempts. `headers` and `timestampMs` are the job's own. */
export interface DeadLetter<T>
  extends JobFailure, Omit<Message<T>, "value" | "partition" | "offset"> {
  /** Selects this letter in `retry` and `discard`. Safe to print and to use in a shell. */
  readonly id: string;
  /** The decoded value, or `undefined` if `decodeError` is set. */
  readonly value: T | undefined;
  /** The value as it is stored. */
  readonly valueBytes: Uint8Array | null;
  /** Why the codec could not decode the value. */
  readonly decodeError?: string;
}

/** A dead letter with its record and its partition in the dead-letter topic. */
export interface StoredLetter extends JobFailure {
  readonly id: string;
  readonly partition: number;
  readonly record: StoredRecord;
}

const ORIGIN_HEADER = "quorate-origin";
const ORIGIN = /^([^/]+)\/(\d{1,5})\/(\d{1,16})$/;
const DROPPED_ON_RETRY = new Set([DUE_AT_HEADER, DELAY_HEADER, RETRY_GROUP_HEADER]);

/** Returns `undefined` if the record is not a dead letter. */
export function failureOf(record: StoredRecord): JobFailure | undefined {
  const at = failureIndexOf(record);
  if (at < 0) return undefined;
  const headers = headersOf({ ...record, headers: record.headers.slice(at) });
  const [, topic, partition, offset] = ORIGIN.exec(headers[ORIGIN_HEADER] ?? "") ?? [];
  const group = headers["quorate-group"];
  // A worker on the dead-letter topic may fail too. The retry of that job is not a new letter.
  if (topic === undefined || group === undefined || RETRY_GROUP_HEADER in headers) return undefined;
  return {
    origin: { topic, partition: Number(partition), offset: Number(offset) },
    group,
    attempts: Number(headers["quorate-attempts"]) || 0,
    error: headers["quorate-error"] ?? "",
    stack: headers["quorate-error-stack"] || undefined,
  };
}

export function decodeLetter<T>(letter: StoredLetter, codec: Codec<T>): DeadLetter<T> {
  const { record, partition, ...failure } = letter;
  const message = messageOf({ ...record, headers: jobHeadersOf(record) }, partition, bytes());
  const { value: valueBytes, partition: _partition, offset: _offset, ...job } = message;
  try {
    return { ...failure, ...job, value: codec.decode(valueBytes), valueBytes };
  } catch (error) {
    return { ...failure, ...job, value: undefined, valueBytes, decodeError: errorMessageOf(error) };
  }
}

/** Returns the job's original record, without its delay and addressed to `group`. */
export function retryRecordOf({ record }: StoredLetter, group: string): NewRecord {
  const kept = jobHeadersOf(record).filter(([name]) => !DROPPED_ON_RETRY.has(nameOf(name)));
  return { ...record, headers: [...kept, ...encodeHeaders({ [RETRY_GROUP_HEADER]: group })] };
}

function jobHeadersOf(record: StoredRecord): NewRecord["headers"] {
  return record.headers.slice(0, failureIndexOf(record));
}

function failureIndexOf({ headers }: StoredRecord): number {
  return headers.findLastIndex(([name]) => nameOf(name) === ORIGIN_HEADER);
}

function nameOf(name: Uint8Array): string {
  return asBuffer(name).toString();
}
