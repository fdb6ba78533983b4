import type { ByteString } from "../byte-string.ts";
import { ByteReader } from "../codec/byte-reader.ts";
import { ByteWriter } from "../codec/byte-writer.ts";
import { readKeyValue } from "../codec/decode-result.ts";
import { writeKeyValue } from "../codec/encode-result.ts";
import { MAX_RESULT_BYTES } from "../limits.ts";
import type { KeyValue } from "../operation-result.ts";

/** One change to one key. `B` is the type of keys and values. */
export interface WatchEvent<B = Uint8Array> {
  readonly kind: "put" | "delete";
  /** The new entry. For a delete, it has the key, and the deletion's revision as `modRevision`. */
  readonly kv: KeyValue<B>;
  /** The previous entry, if `prevKv` was requested, the key existed and it is not compacted. */
  readonly prevKv: KeyValue<B> | undefined;
}

const KINDS = ["put", "delete"] as const;
/** Approximate size of an encoded event without its keys and values. */
const EVENT_BYTES = 32;

const writer = new ByteWriter(4 * MAX_RESULT_BYTES, "result-too-large");

/** A batch split into the part that fits in a message and the rest. */
interface Split {
  readonly maxBytes: number;
  readonly head: EventBatch;
  readonly rest: EventBatch;
  /** Whether the split is within a revision. */
  readonly isFragment: boolean;
}

/** Events shared by several watches. They are encoded once, on first use. */
export class EventBatch {
  readonly events: readonly WatchEvent<ByteString>[];
  #encoded: Uint8Array | undefined;
  #bytes: number | undefined;
  #split: Split | undefined;

  constructor(events: readonly WatchEvent<ByteString>[]) {
    this.events = events;
  }

  /** Approximate encoded size. */
  get bytes(): number {
    this.#bytes ??= this.events.reduce((sum, event) => sum + bytesOf(event), 0);
    return this.#bytes;
  }

  /**
   * Splits off as many whole revisions as fit in about `maxBytes`, or part of a revision if none
   * fits. Returns undefined if the whole batch fits. Callers with the same limit share the result.
   */
  split(maxBytes: number): Split | undefined {
    if (this.bytes <= maxBytes || this.events.length === 1) return undefined;
    if (this.#split?.maxBytes === maxBytes) return this.#split;
    const count = countFitting(this.events, maxBytes);
    const rest = this.events.slice(count);
    if (rest.length === 0) return undefined;
    this.#split = {
      maxBytes,
      head: new EventBatch(this.events.slice(0, count)),
      rest: new EventBatch(rest),
      isFragment: rest[0]!.kv.modRevision === this.events[count - 1]!.kv.modRevision,
    };
    return this.#split;
  }

  /** Encodes the events for `decodeWatchEvents`. */
  encode(): Uint8Array {
    this.#encoded ??= writer.message(() => {
      writer.varint(this.events.length);
      for (const { kind, kv, prevKv } of this.events) {
        writer.byte(KINDS.indexOf(kind));
        writeKeyValue(writer, kv);
        writer.byte(prevKv ? 1 : 0);
        if (prevKv) writeKeyValue(writer, prevKv);
      }
    });
    return this.#encoded;
  }
}

/**
 * Decodes the output of `EventBatch.encode`.
 *
 * @throws {KvError} `malformed`.
 */
export function decodeWatchEvents(bytes: Uint8Array): WatchEvent[] {
  const reader = new ByteReader(bytes);
  const events: WatchEvent[] = [];
  for (let left = reader.count(); left > 0; left--) {
    const kind = reader.oneOf(KINDS);
    const kv = readKeyValue(reader);
    const prevKv = reader.oneOf([false, true]) ? readKeyValue(reader) : undefined;
    events.push({ kind, kv, prevKv });
  }
  reader.end();
  return events;
}

/** Approximate encoded size of an event. */
function bytesOf({ kv, prevKv }: WatchEvent<ByteString>): number {
  const before = prevKv ? prevKv.key.length + prevKv.value.length + EVENT_BYTES : 0;
  return kv.key.length + kv.value.length + EVENT_BYTES + before;
}

function countFitting(events: readonly WatchEvent<ByteString>[], maxBytes: number): number {
  let bytes = 0;
  let wholeRevisions = 0;
  for (const [at, event] of events.entries()) {
    if (at > 0 && event.kv.modRevision !== events[at - 1]!.kv.modRevision) wholeRevisions = at;
    bytes += bytesOf(event);
    if (bytes > maxBytes && at > 0) return wholeRevisions || at;
  }
  return events.length;
}
