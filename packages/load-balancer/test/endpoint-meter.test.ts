import { expect, it, onTestFinished, vi } from "vitest";
import { EndpointMeter } from "../src/endpoint-meter.ts";

it("counts each sample once, across full batches and reads in between", () => {
  const meter = new EndpointMeter(0);
  for (const count of [150, 300]) {
    for (let sample = 0; sample < 150; sample++) meter.record(1, 2, 3);
    expect(meter.metrics("a", 0, 1).latency.count).toBe(count);
  }
});

it("allocates histogram pages only for the durations that occur", () => {
  const sizes: number[] = [];
  const construct = (target, [length]) => (sizes.push(8 * length), new target(length));
  vi.stubGlobal("Float64Array", new Proxy(Float64Array, { construct }));
  onTestFinished(() => void vi.unstubAllGlobals());
  const meter = new EndpointMeter(0);
  for (let ms = 2; ms < 16; ms++) meter.record(0, ms, 0);
  meter.metrics("a", 0, 1);
  expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(16 * 1_024);
});
