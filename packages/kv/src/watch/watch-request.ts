import { type BytesLike, type ByteString, toByteString } from "../byte-string.ts";
import { is } from "@quorate/runtime/options/internal";
import { KvError, validate } from "../kv-error.ts";

const REVISION = is.integer({ min: 0 });

/** The keys to watch, and filters for their events. */
export interface WatchRequest {
  /** The first key, at least one byte. */
  readonly key: BytesLike;
  /**
   * Same as `Range.rangeEnd`.
   *
   * @default ""
   */
  readonly rangeEnd?: BytesLike;
  /**
   * The first revision to report. It may be in the future. 0 means the one after the current.
   *
   * @default 0
   */
  readonly startRevision?: number;
  /**
   * Include each key's previous entry in its events, unless that entry is compacted.
   *
   * @default false
   */
  readonly prevKv?: boolean;
  /** Omit put events. @default false */
  readonly noPuts?: boolean;
  /** Omit delete events. @default false */
  readonly noDeletes?: boolean;
  /**
   * Lets the node collect events for up to 100 ms, which costs it and the reader less under load. It
   * has no effect once the same client has a watch without it.
   *
   * @default false
   */
  readonly bulk?: boolean;
}

/** The range and filters of a watch. Watches with equal targets receive the same events. */
export interface WatchTarget {
  readonly key: ByteString;
  readonly rangeEnd: ByteString;
  readonly prevKv: boolean;
  readonly noPuts: boolean;
  readonly noDeletes: boolean;
}

/** @throws {KvError} `empty-key`, `invalid-option`. */
export function targetOf(request: WatchRequest): WatchTarget {
  const { prevKv = false, noPuts = false, noDeletes = false, startRevision = 0 } = request;
  const key = toByteString(request.key);
  if (key === "") throw new KvError("empty-key", "the key to watch must not be empty");
  validate.argument("startRevision", startRevision, REVISION);
  return { key, rangeEnd: toByteString(request.rangeEnd ?? ""), prevKv, noPuts, noDeletes };
}

/** Returns a string that is equal only for equal targets. */
export function nameOf({ key, rangeEnd, prevKv, noPuts, noDeletes }: WatchTarget): string {
  return JSON.stringify([key, rangeEnd, prevKv, noPuts, noDeletes]);
}
