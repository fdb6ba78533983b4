import { crc32 } from "node:zlib";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { checkRecords, storedBytes, writeRecord } from "../src/record.ts";

it("a record of any length has zero padding and zlib's CRC-32, also in a used buffer", async () => {
  const source = fc.uint8Array({ minLength: 1_000, maxLength: 1_000 });
  await fc.assert(
    fc.property(source, fc.integer({ min: 0, max: 2 ** 32 - 1 }), (payloads, previousCrc) => {
      for (let length = 0; length <= payloads.length; length++) {
        const record = payloads.subarray(0, length);
        const expected = Buffer.alloc(storedBytes(length));
        expected.writeUint32LE(length, 4);
        expected.set(record, 8);
        expected.writeUint32LE(crc32(expected.subarray(4), previousCrc));

        const bytes = new Uint8Array(3 + 8 + expected.length + 1).fill(0xff).subarray(3);
        const view = new DataView(bytes.buffer, 3);
        expect(writeRecord(bytes, view, 8, record, previousCrc)).toBe(expected.readUint32LE());
        expect(expected.compare(bytes, 8, 8 + expected.length)).toBe(0);
        expect([bytes[7], bytes.at(-1)]).toEqual([0xff, 0xff]);
      }
    }),
    { numRuns: 3 },
  );
});

it.each([0, 1, 13, 760, 761])("any flipped bit invalidates a record of %i bytes", (length) => {
  const bytes = new Uint8Array(storedBytes(length));
  const crc = writeRecord(bytes, new DataView(bytes.buffer), 0, new Uint8Array(length).fill(7), 0);
  expect(checkRecords(bytes, 1, crc)).toEqual({ bounds: [8, 8 + length], invalidAt: undefined });
  for (let bit = 0; bit < 8 * bytes.length; bit++) {
    const flipped = bytes.with(bit >>> 3, bytes[bit >>> 3]! ^ (1 << (bit & 7)));
    expect(checkRecords(flipped, 1, crc).invalidAt).toBe(0);
  }
});
