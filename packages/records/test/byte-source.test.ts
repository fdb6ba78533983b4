import { Readable } from "node:stream";
import { expect, it } from "vitest";
import { chunkSource, skip } from "../src/byte-source.ts";

it("skips exactly the requested bytes across several reads, and reports the missing ones", async () => {
  const source = chunkSource(Readable.from([Buffer.alloc(200_000)]));
  expect([await skip(source, 140_000), await skip(source, 60_007)]).toEqual([0, 7]);
});
