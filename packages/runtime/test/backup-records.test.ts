import * as fc from "fast-check";
import { expect, test } from "vitest";
import { readRecords, writeRecords } from "../src/backup-records.ts";

async function all(items: AsyncIterable<Uint8Array>) {
  const found = [];
  for await (const item of items) found.push(Buffer.from(item));
  return found;
}

const encode = async (records: Uint8Array[]) =>
  Buffer.concat(await all(writeRecords("queue", records)));
const SAMPLE = ["soup", "", "noodles"].map((text) => Buffer.from(text));

test("records are read back unchanged, however the bytes are split into chunks", async () => {
  const sizes = fc.array(fc.oneof(fc.nat(20), fc.nat(200_000)), { maxLength: 5 });
  const property = fc.property(sizes, fc.nat(), async (lengths, seed) => {
    const records = lengths.map((length, at) => Buffer.alloc(length, at + 1));
    const bytes = await encode(records);
    const step = Math.ceil(bytes.length / (1 + (seed % 100)));
    const chunks = [];
    for (let at = 0; at < bytes.length; at += step) chunks.push(bytes.subarray(at, at + step));
    const read = await all(readRecords("queue", chunks));
    expect(read.map((record, at) => record.equals(records[at]!))).toEqual(records.map(() => true));
  });
  await fc.assert(property, { numRuns: 50 });
});

test("every changed byte, truncation and appended byte is detected", async () => {
  const bytes = await encode(SAMPLE);
  const read = (...chunks: Uint8Array[]) => all(readRecords(undefined, chunks));
  for (let at = 0; at < bytes.length; at++) {
    const changed = Buffer.from(bytes);
    changed[at]! ^= 1;
    await expect(read(changed)).rejects.toThrow(/corrupt|truncated/);
    await expect(read(bytes.subarray(0, at))).rejects.toMatchObject({ code: "truncated" });
  }
  await expect(read(bytes, Buffer.of(0))).rejects.toMatchObject({ code: "corrupt" });
});

test("a part with other contents is rejected", async () => {
  await expect(all(readRecords("files", [await encode(SAMPLE)]))).rejects.toThrow(
    "the backup part holds queue, not files",
  );
});
