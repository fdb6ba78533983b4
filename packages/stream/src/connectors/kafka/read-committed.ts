/** The fields of a record batch that determine whether it was committed. */
export interface LogBatch {
  readonly attributes: number;
  readonly firstOffset: bigint;
  readonly lastOffsetDelta: number;
  readonly producerId: bigint;
  readonly records: readonly { readonly key: Buffer | null }[];
}

export interface AbortedTransaction {
  readonly producerId: bigint;
  readonly firstOffset: bigint;
}

const TRANSACTIONAL = 0b01_0000;
const CONTROL = 0b10_0000;
/** A control record's type is the second 16 bits of its key: 0 for abort, 1 for commit. */
const ABORT = 0;

/**
 * Yields the committed batches of one fetch response, in order. Like Apache Kafka's consumer
 * (KIP-98), it skips an aborted transaction from its first offset to its producer's next abort
 * marker. This handles several transactions of one producer, and those that end after the response.
 */
export function* committedBatches<B extends LogBatch>(
  batches: readonly B[],
  aborted: readonly AbortedTransaction[],
): Generator<B> {
  const starts = aborted.toSorted((a, b) => Number(a.firstOffset - b.firstOffset));
  const skipped = new Set<bigint>();
  let started = 0;
  for (const batch of batches) {
    const lastOffset = batch.firstOffset + BigInt(batch.lastOffsetDelta);
    for (; (starts[started]?.firstOffset ?? lastOffset + 1n) <= lastOffset; started++) {
      skipped.add((starts[started] as AbortedTransaction).producerId);
    }
    if (batch.attributes & CONTROL) {
      if (batch.records[0]?.key?.readInt16BE(2) === ABORT) skipped.delete(batch.producerId);
    } else if (!(batch.attributes & TRANSACTIONAL && skipped.has(batch.producerId))) {
      yield batch;
    }
  }
}
