import { compatibilityPartitioner } from "@platformatic/kafka";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { partitionOf } from "../../../src/connectors/kafka/partitioner.ts";

it("chooses the same partition as the client library's Java-compatible partitioner", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), fc.integer({ min: 1 }), (bytes, partitions) => {
      const key = Buffer.from(bytes);
      const expected = compatibilityPartitioner({ topic: "", value: key }, key) % partitions;
      expect(partitionOf(key, partitions)).toBe(expected);
    }),
  );
});
