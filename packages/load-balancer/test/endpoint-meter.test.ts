import { expect, it } from "vitest";
import { EndpointMeter } from "../src/endpoint-meter.ts";

it("counts each sample once, across full batches and reads in between", () => {
  const meter = new EndpointMeter(0);
  for (const count of [150, 300]) {
    for (let sample = 0; sample < 150; sample++) meter.record(1, 2, 3);
    expect(meter.metrics("a", 0, 1).latency.count).toBe(count);
  }
});
