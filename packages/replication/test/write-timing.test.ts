import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { Proposals } from "../src/driver/write/proposals.ts";
import { WriteTiming } from "../src/driver/write/write-timing.ts";

it("a write queues until it is sent, and replicates until its own entry is committed", async () => {
  const clock = new VirtualClock();
  const proposals = new Proposals();
  const phases = {};
  proposals.add(5, { term: 1, deadlineMs: Infinity, settle: () => {} });
  proposals.time(5, new WriteTiming(phases, clock));
  for (const [afterMs, commitIndex] of [
    [1, 0],
    [10, 4],
    [100, 6],
    [1_000, 7],
  ]) {
    await clock.advance(afterMs);
    proposals.sent(commitIndex);
  }
  expect(phases).toEqual({ queueMs: 1, replicationMs: 110 });
});
