import { deflateSync } from "node:zlib";
import { expect, it } from "vitest";
import { adler32 } from "../src/zookeeper/adler32.ts";

it.each([2_048, 2_049, 100_000])("the checksum equals that of zlib for %i bytes", (length) => {
  const bytes = Buffer.alloc(length, 0xff);
  expect(adler32(bytes)).toBe(deflateSync(bytes).subarray(-4).readUInt32BE());
});
