import { type Bench, defineBench, measured, type Sample } from "@quorate/bench";
import { createLocks, type Locks } from "../src/index.ts";
import { createMemoryStore } from "../src/memory/index.ts";

const WAITERS = 1_000;

async function withLocks(run: (locks: Locks) => Promise<Sample>): Promise<Sample> {
  const locks = createLocks(createMemoryStore());
  try {
    return await run(locks);
  } finally {
    await locks.stop();
  }
}

/** Measures the overhead of the locks alone, by using the in-memory store. */
const bench: Bench = defineBench(async (options) => {
  const count = options.quick ? 200 : 20_000;
  return [
    await measured(options, {
      case: "uncontended acquire and release, in-memory store",
      unit: "locks/s",
      ours: () =>
        withLocks(async (locks) => {
          const mutex = locks.mutex("m");
          const startedAt = performance.now();
          for (let at = 0; at < count; at++) await (await mutex.acquire()).release();
          return { value: (count * 1_000) / (performance.now() - startedAt) };
        }),
    }),
    await measured(options, {
      case: `mutex handover through ${WAITERS} waiters, in-memory store`,
      unit: "handovers/s",
      ours: () =>
        withLocks(async (locks) => {
          const mutex = locks.mutex("m");
          const held = await mutex.acquire();
          const all = Array.from({ length: WAITERS }, () => mutex.run(() => {}));
          await new Promise((resolve) => setTimeout(resolve, 100)); // Lets all of them join.
          const startedAt = performance.now();
          await held.release();
          await Promise.all(all);
          return { value: (WAITERS * 1_000) / (performance.now() - startedAt) };
        }),
    }),
  ];
});

export default bench;
