import { expect, it } from "vitest";
import { LinearizableReads } from "../src/driver/read/linearizable-reads.ts";
import { STALL_MS } from "../src/driver/stalls.ts";

it.each([
  [200, 50],
  [1_000, 50],
  [5_000, 50],
  [25_000, 2_000],
])("explains unconfirmed reads with timeouts of %i ms and ticks of %i ms", (timeoutMs, tickMs) => {
  const reads = new LinearizableReads(0, () => true);
  const read = (nowMs) => reads.add({ deadlineMs: nowMs + timeoutMs, serve() {}, fail() {} });
  read(0);
  for (let nowMs = 0; nowMs < 20_000; nowMs += tickMs) {
    reads.tick(nowMs);
    if (reads.size === 0) read(nowMs);
    expect(reads.explain("n1", nowMs)).toHaveLength(nowMs < STALL_MS ? 0 : 1);
  }
  reads.tick(30_000);
  read(60_000);
  expect(reads.explain("n1", 60_000)).toEqual([]);
});
