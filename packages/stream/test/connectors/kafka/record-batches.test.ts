import { createRecordsBatch, Reader, readRecordsBatches } from "@platformatic/kafka";
import fc from "fast-check";
import { expect, it } from "vitest";
import { batchesIn, recordsOf } from "../../../src/connectors/kafka/kafka-record.ts";

const bytes = fc.uint8Array({ maxLength: 300, size: "max" }).map((one) => Buffer.from(one));
const message = fc.record({
  topic: fc.constant("t"),
  key: fc.option(bytes, { nil: undefined }),
  value: bytes,
  headers: fc.array(fc.tuple(bytes, bytes), { maxLength: 2 }).map((pairs) => new Map(pairs)),
  timestamp: fc.bigInt({ min: 0n, max: 2n ** 42n }),
});

it("decodes the same records as the client library, and leaves out an incomplete batch", () => {
  const batches = fc.array(fc.array(message, { minLength: 1 }), { minLength: 1, maxLength: 3 });
  fc.assert(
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
