import { expect, it } from "vitest";
import { EncodeOnceCodec } from "../src/driver/encode-once-codec.ts";

it.each([
  [100, 100],
  [10_000, 10_000],
  [40_000, 50_000],
])("a decoded message of %i bytes retains %i of a buffer of 50,000", (size, retained) => {
  const codec = new EncodeOnceCodec(
    { encode: (bytes) => bytes, decode: (bytes) => bytes },
    Object.is,
  );
  const received = Uint8Array.from({ length: 50_000 }, (_, at) => at).subarray(12, 12 + size);
  const decoded = codec.decode(received);
  expect([Buffer.compare(decoded, received), decoded.buffer.byteLength]).toEqual([0, retained]);
});
