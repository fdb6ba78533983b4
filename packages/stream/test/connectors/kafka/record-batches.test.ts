import { createRecordsBatch, NumericMap, Reader, readRecordsBatches } from "@platformatic/kafka";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { batchesIn, recordsOf } from "../../../src/connectors/kafka/kafka-record.ts";
import { encodeBatch } from "../../../src/connectors/kafka/produce-api.ts";

const bytes = fc.uint8Array({ maxLength: 300, size: "max" }).map((one) => Buffer.from(one));
const message = fc.record({
  topic: fc.constant("t"),
  key: fc.option(bytes, { nil: undefined }),
  value: bytes,
  headers: fc.array(fc.tuple(bytes, bytes), { maxLength: 2 }).map((pairs) => new Map(pairs)),
  timestamp: fc.bigInt({ min: 0n, max: 2n ** 42n }),
});

it("decodes the same records as the client library, and leaves out an incomplete batch", async () => {
  const batches = fc.array(fc.array(message, { minLength: 1 }), { minLength: 1, maxLength: 3 });
  await fc.assert(
    fc.property(batches, fc.nat(80), (messages, missing) => {
      const whole = Buffer.concat(messages.map((some) => createRecordsBatch(some as never).buffer));
      const fetched = whole.subarray(0, Math.max(0, whole.length - missing));
      const expected = readRecordsBatches(Reader.from(fetched)).flatMap((batch) =>
        batch.records.map(({ offsetDelta: offset, timestampDelta, key, value, headers }) => {
          const timestampMs = Number(batch.firstTimestamp + timestampDelta);
          return { topic: "t", partition: 0, offset, timestampMs, key, value, headers };
        }),
      );
      const split = { topic: "t", partition: 0 };
      expect(batchesIn(fetched).flatMap((one) => [...recordsOf(split, one, 0n)])).toEqual(expected);
    }),
  );
});

it("encodes a batch to the same bytes as the client library", async () => {
  const long = fc.constantFrom(null, Buffer.alloc(8_200), Buffer.alloc(1_100_000));
  const record = fc.oneof(
    { arbitrary: message, weight: 30 },
    { arbitrary: long.map((value) => ({ topic: "t", value, timestamp: 5n })), weight: 1 },
  );
  const settings = fc.record({
    transactionalId: fc.constantFrom(undefined, "id"),
    compression: fc.constantFrom("none", "gzip", "snappy", "lz4"),
    producerId: fc.bigInt({ min: 0n, max: 2n ** 62n }),
    producerEpoch: fc.nat(30_000),
  });
  const records = fc.array(record, { minLength: 1, maxLength: 80, size: "medium" });
  await fc.assert(
    fc.property(records, settings, fc.nat(), (some, options, sequence) => {
      const batch = {
        topic: "t",
        partition: 0,
        // The library encodes a difference of more than 2 ** 31 ms wrongly.
        records: some.map((one) => ({
          ...one,
          partition: 0,
          timestamp: one.timestamp % 2n ** 30n,
        })),
      };
      const ours = encodeBatch(batch, {
        ...options,
        timeoutMs: 1,
        nowMs: 0n,
        firstSequenceOf: () => sequence,
      });
      const sequences = new NumericMap([["t:0", sequence]]);
      const theirs = createRecordsBatch(batch.records as never, { ...options, sequences });
      expect(ours.equals(theirs.buffer)).toBe(true);
    }),
    { numRuns: 40 },
  );
});

it("keeps the timestamps of records that are years apart in one batch", async () => {
  await fc.assert(
    fc.property(fc.array(message, { minLength: 2 }), (some) => {
      const batch = { topic: "t", partition: 0, records: some as never };
      const options = {
        compression: "none",
        producerId: 1n,
        producerEpoch: 0,
        firstSequenceOf: () => 0,
      };
      const [decoded] = batchesIn(encodeBatch(batch, options as never));
      const timestamps = [...recordsOf(batch, decoded!, 0n)].map(({ timestampMs }) =>
        BigInt(timestampMs),
      );
      expect(timestamps).toEqual(some.map(({ timestamp }) => timestamp));
    }),
  );
});
