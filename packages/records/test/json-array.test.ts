import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { jsonArray, readRecords, type RecordFormat } from "../src/index.ts";

async function read<T>(text: string, format: RecordFormat<T>, chunkBytes = 5): Promise<T[]> {
  async function* chunks(): AsyncGenerator<Uint8Array> {
    const bytes = Buffer.from(text);
    for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
  }
  const records: T[] = [];
  for await (const record of readRecords(chunks(), format)) records.push(record);
  return records;
}

describe("jsonArray", () => {
  it("yields the elements that JSON.parse finds, in any layout and chunk size", async () => {
    const property = fc.property(
      fc.array(fc.jsonValue({ maxDepth: 3 })),
      fc.constantFrom("", " ", "\t"),
      fc.constantFrom("\n", "\r\n", "\r"),
      fc.integer({ min: 1, max: 200 }),
      async (elements, indent, lineEnd, chunkBytes) => {
        const text = JSON.stringify(elements, undefined, indent).replaceAll("\n", lineEnd);
        const format = jsonArray({ largeIntegers: "round" });
        expect(await read(text, format, chunkBytes)).toEqual(JSON.parse(text));
      },
    );
    await fc.assert(property, { numRuns: 200 });
  });

  it("reads typed fields and keeps the digits of long IDs", async () => {
    const text = '\uFEFF[\n  {\n    "id": 1234567890123456789,\n    "n": "2"\n  }\n]\n';
    const rows = await read(text, jsonArray({ fields: { id: "text", n: "number" } }));
    expect(rows).toEqual([{ id: "1234567890123456789", n: 2 }]);
  });

  it("applies maxRecordBytes to each element, not to the array", async () => {
    const elements = Array.from({ length: 3_000 }, () => "x".repeat(1_000));
    expect(await read(JSON.stringify(elements), jsonArray(), 65_536)).toHaveLength(3_000);
  });

  it.each([
    ['[{"a":1},{"a":2}', /not closed/],
    ['[{"a":1},{"a', /not closed/],
    ['{"items":[1]}', /starts with a JSON object/],
    ["[1]\n[2]\n", /use jsonLines/],
    ["[1 000]", /comma is missing/],
    ["[1}]", /unmatched/],
    ["a,b", /not a JSON array/],
    ['[1,\n\n"a\nb"]', /\(byte 5\)$/],
  ])("rejects %j", async (text, message) => {
    await expect(read(text, jsonArray())).rejects.toThrow(message);
  });
});
