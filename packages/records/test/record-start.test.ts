import { describe, expect, it } from "vitest";
import { recordStart } from "../src/record-start.ts";

const inMemory = (bytes) => ({
  size: bytes.length,
  read: (into, position) => bytes.copy(into, 0, position),
});

describe("recordStart", () => {
  it.each([undefined, ","])(
    "scans a long line through a small buffer (delimiter %s)",
    (delimiter) => {
      const size = 40_000_000;
      let largestRead = 0;
      const read = (into, position) => {
        largestRead = Math.max(largestRead, into.length);
        into.fill(0x78);
        if (position + into.length > size - 10) into[size - 10 - position] = 0x0a;
        return into.length;
      };
      expect(recordStart({ size, read }, 5, { lineEnd: "\n", delimiter })).toBe(size - 9);
      expect(largestRead).toBeLessThanOrEqual(64 * 1_024);
    },
  );

  it("follows a quoted field across many buffers", () => {
    const bytes = Buffer.from(`a,b\n1,"${"line\n".repeat(50_000)}end"\n2,x\n`);
    for (const position of [5, 100, 70_000]) {
      const start = recordStart(inMemory(bytes), position, { lineEnd: "\n", delimiter: "," });
      expect(start).toBe(bytes.length - 4);
    }
  });

  it("splits a file without quotes at the next line end", () => {
    const bytes = Buffer.from("a,b\n1,2\n3,4\n");
    const starts = [0, 1, 4, 5, 8, 9, 12].map((at) =>
      recordStart(inMemory(bytes), at, { lineEnd: "\n", delimiter: "," }),
    );
    expect(starts).toEqual([0, 4, 4, 8, 8, 12, 12]);
  });
});
