import { compressionsAlgorithms, type RecordsBatch } from "@platformatic/kafka";

/** A record read from Kafka. Its buffers are shared, so copy any that you keep after `decode`. */
export interface KafkaRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly (readonly [Buffer | null, Buffer | null])[];
}

/** Batch attribute: all records have the broker's append time instead of the producer's time. */
const LOG_APPEND_TIME = 0b1000;

/** Yields a batch's records from `fromOffset` on. Brokers always send whole batches. */
export function* recordsOf(
  { topic, partition }: { readonly topic: string; readonly partition: number },
  { firstOffset, firstTimestamp, maxTimestamp, attributes, records }: RecordsBatch,
  fromOffset: bigint,
): Generator<KafkaRecord> {
  const baseOffset = Number(firstOffset);
  const baseTimestampMs = Number(firstTimestamp);
  const isAppendTime = (attributes & LOG_APPEND_TIME) !== 0;
  const skipped = Number(fromOffset) - baseOffset;
  for (const { offsetDelta, timestampDelta, key, value, headers } of records) {
    if (offsetDelta < skipped) continue;
    const offset = baseOffset + offsetDelta;
    const timestampMs = isAppendTime
      ? Number(maxTimestamp)
      : baseTimestampMs + Number(timestampDelta);
    yield { topic, partition, offset, timestampMs, key, value, headers };
  }
}

/** The header of snappy-java's framing is these 8 magic bytes, followed by two version numbers. */
const XERIAL = Buffer.from("\x82SNAPPY\0", "latin1");
const XERIAL_HEADER_BYTES = 16;

const { snappy } = compressionsAlgorithms;
const uncompressBlock = snappy.decompressSync;

/**
 * Java producers and brokers write snappy as length-prefixed blocks. The client library reads only
 * a single unframed block, and patching its codec table is the only way to extend it.
 */
Object.assign(snappy, {
  decompressSync: (data: Parameters<typeof uncompressBlock>[0]): Buffer => {
    const bytes = Buffer.isBuffer(data) ? data : data.buffer;
    if (!bytes.subarray(0, XERIAL.length).equals(XERIAL)) return uncompressBlock(bytes);
    const blocks: Buffer[] = [];
    for (let at = XERIAL_HEADER_BYTES; at < bytes.length;) {
      const from = at + 4;
      at = from + bytes.readInt32BE(at);
      blocks.push(uncompressBlock(bytes.subarray(from, at)));
    }
    return Buffer.concat(blocks);
  },
});
