import { getEventListeners } from "node:events";
import { setImmediate } from "node:timers/promises";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { LruMap, serialQueue, sharedSignal, unlessAborted } from "../src/internal.ts";

it("an LruMap has the order of a Map whose keys are deleted before they are set", async () => {
  const step = fc.tuple(
    fc.constantFrom("set", "set", "set", "delete", "clear"),
    fc.nat(5),
    fc.nat(),
  );
  await fc.assert(
    fc.property(fc.array(step, { size: "medium" }), (steps) => {
      const [map, model] = [new LruMap(), new Map()];
      for (const [method, key, value] of steps) {
        map[method](key, value);
        model.delete(key);
        model[method](key, value);
        expect([map.get(0), map.size, map.oldest?.key, ...map]).toEqual([
          model.get(0),
          model.size,
          [...model.keys()][0],
          ...model,
        ]);
      }
    }),
  );
});

it("a serial queue runs work in order, and continues after a failure", async () => {
  const enqueue = serialQueue();
  const ended = [];
  const results = await Promise.allSettled([
    enqueue(async () => {
      ended.push(await setImmediate("first"));
      throw new Error("planned");
    }),
    enqueue(async () => ended.push("second")),
  ]);
  expect(results).toMatchObject([{ status: "rejected" }, { value: 2 }]);
});

it.each(["before", "after"])("an abort %s the call ends a wait", async (when) => {
  const controller = new AbortController();
  if (when === "before") controller.abort("why");
  const wait = unlessAborted(controller.signal, new Promise(() => {}));
  controller.abort("why");
  await expect(wait).rejects.toBe("why");
});

it("waits on a shared signal add one listener to it, and leave none", async () => {
  const { signal } = new AbortController();
  const waits = Array.from({ length: 20 }, () =>
    unlessAborted(sharedSignal(signal), setImmediate()),
  );
  expect(getEventListeners(signal, "abort")).toHaveLength(1);
  await Promise.all(waits);
  expect(getEventListeners(signal, "abort")).toEqual([]);
});
