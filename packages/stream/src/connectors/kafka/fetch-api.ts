import { createAPI, type Reader, ResponseError } from "@platformatic/kafka";
import { fetchV13 } from "@platformatic/kafka/apis";
import { batchesIn, type RecordBatch } from "./kafka-record.ts";
import type { AbortedTransaction } from "./read-committed.ts";

export interface FetchedPartition {
  readonly partitionIndex: number;
  readonly errorCode: number;
  readonly highWatermark: bigint;
  readonly lastStableOffset: bigint;
  readonly abortedTransactions: readonly AbortedTransaction[];
  readonly batches: readonly RecordBatch[];
}

export interface FetchResponse {
  readonly responses: readonly {
    readonly topicId: string;
    readonly partitions: readonly FetchedPartition[];
  }[];
}

const FETCH_API_KEY = 1;

/**
 * Fetch version 13, with records that stay encoded until they are read. The client library decodes a
 * whole response at once, into objects that need several times its size.
 */
export const fetchApi: ReturnType<typeof createAPI<fetchV13.FetchRequest, FetchResponse>> =
  createAPI(FETCH_API_KEY, 13, fetchV13.createRequest, (_, apiKey, apiVersion, reader) => {
    reader.readInt32(); // throttle time
    const errorCode = reader.readInt16();
    reader.readInt32(); // session ID
    const responses = reader.readArray((topic) => ({
      topicId: topic.readUUID(),
      partitions: topic.readArray(readPartition),
    }));
    const partitions = responses.flatMap((topic) => topic.partitions);
    const codes = [errorCode, ...partitions.map((one) => one.errorCode)].filter((one) => one !== 0);
    if (codes.length === 0) return { responses };
    const errors = codes.map((code, at): [string, [number, null]] => [`/${at}`, [code, null]]);
    throw new ResponseError(apiKey, apiVersion, Object.fromEntries(errors), { responses });
  });

function readPartition(reader: Reader): FetchedPartition {
  const partitionIndex = reader.readInt32();
  const errorCode = reader.readInt16();
  const highWatermark = reader.readInt64();
  const lastStableOffset = reader.readInt64();
  reader.readInt64(); // log start offset
  const abortedTransactions = reader.readArray((one) => ({
    producerId: one.readInt64(),
    firstOffset: one.readInt64(),
  }));
  reader.readInt32(); // preferred read replica
  const batches = batchesIn(reader.readBytes());
  return {
    partitionIndex,
    errorCode,
    highWatermark,
    lastStableOffset,
    abortedTransactions,
    batches,
  };
}
