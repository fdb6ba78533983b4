import { expect, it } from "vitest";
import { FreeBuffers } from "../src/free-buffers.ts";

it("each released buffer is reused once, and those beyond the limit are dropped", () => {
  const free = new FreeBuffers(3_000);
  for (let round = 0; round < 2; round++) {
    for (const bytes of [1_000, 2_001, 2_000, 1]) free.release(new Uint8Array(bytes));
    expect([free.take(), free.take(), free.take()].map(({ length }) => length)).toEqual([
      2_000, 1_000, 512,
    ]);
  }
});
