import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, it, vi } from "vitest";
import { createKvClient } from "../src/index.ts";

it("watches that wait for a node share a timer, and each fails at its own timeout", async () => {
  const clock = new VirtualClock();
  const transport = createMemoryNetwork({}, { clock }).transport("client");
  await transport.start();
  const kv = createKvClient({ nodes: ["absent"] }, { transport, clock });
  const setTimer = vi.spyOn(clock, "setTimer");
  let failed = 0;
  const watch = (timeoutMs) =>
    Array.fromAsync(kv.watch("key", { startRevision: 1, timeoutMs })).catch(() => failed++);
  for (let count = 0; count < 500; count++) void watch(2_000);
  void watch(1_000);
  await clock.advance(0);
  expect(setTimer.mock.calls.length).toBeLessThan(20);
  await clock.advance(1_000);
  expect(failed).toBe(1);
  await clock.advance(1_000);
  expect(failed).toBe(501);
  await kv.stop();
  await transport.stop();
});
