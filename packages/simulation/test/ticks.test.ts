import { PassThrough, Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { describe, expect, it } from "vitest";
import { createSimulation } from "../src/index.ts";

const tick = (): Promise<void> => new Promise((resolve) => process.nextTick(resolve));

describe.each([true, false])("with guard: %s", (guard) => {
  it.each<[string, () => Promise<unknown>]>([
    ["reading a stream", () => Readable.from([1, 2]).toArray()],
    ["a pipeline", () => pipeline(Readable.from(["a"]), new PassThrough().resume())],
    ["a chain of ticks", () => tick().then(tick).then(tick).then(tick)],
  ])("%s takes no simulated time", async (_, work) => {
    const world = createSimulation({ seed: 1, guard });
    const node = world.node("a", async ({ clock }) => {
      clock.setTimer(5_000, () => {});
      await work();
      await world.sleep(10);
      await work();
      return world.clock.now();
    });
    expect(await node.start()).toBe(10);
  });
});

it("a loop of ticks that polls for a timer does not stop simulated time", async () => {
  const world = createSimulation({ seed: 1 });
  const node = world.node("a", async () => {
    world.clock.setTimer(10, () => {});
    while (world.clock.now() < 10) await tick();
    return world.clock.now();
  });
  expect(await node.start()).toBe(10);
});
