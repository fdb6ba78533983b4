import { expect, it } from "vitest";
import { crc32c } from "../src/crc32c.ts";

it("returns the standard check value of CRC-32C", () => {
  expect(crc32c(Buffer.from("123456789"))).toBe(0xe3_06_92_83);
});

it("matches a bitwise implementation at every length and alignment", () => {
  const all = Uint8Array.from({ length: 80 }, (_, at) => at * at * 31);
  for (let from = 0; from < 8; from++) {
    let crc = -1;
    for (let to = from; to < all.length; to++) {
      expect(crc32c(all.subarray(from, to))).toBe(~crc >>> 0);
      crc ^= all[to];
      for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82_f6_3b_78 : 0);
    }
  }
});

it.each(["text", Uint16Array.of(256, 512), new ArrayBuffer(4)])("rejects %o", (value) => {
  expect(() => crc32c(value)).toThrow("bytes must be a Uint8Array");
});
