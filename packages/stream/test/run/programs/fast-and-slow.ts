import { setImmediate } from "node:timers/promises";
import {
  type Batch,
  boundedDisorder,
  createPipeline,
  MemorySink,
  type Pipeline,
} from "../../../src/index.ts";

/** Event times that the threads share, as integers. */
export const SLOW = 0;
export const FAST = 1;
export const FARTHEST_AHEAD = 2;

export interface FastAndSlowArgument {
  readonly shared: SharedArrayBuffer;
  readonly driftMs: number;
  readonly endMs: number;
}

/** A source that is fast in subtask 0, slow in 1, and has nothing for others. */
export default function fastAndSlow(argument: FastAndSlowArgument): Pipeline {
  const pipeline = createPipeline();
  const watermarks = boundedDisorder<number>((atMs) => atMs, 0);
  const source = {
    open: ({ subtask }: { readonly subtask: number }) =>
      subtask === 0 ? fast(argument) : subtask === 1 ? slow(argument) : [],
  };
  pipeline.from(source, { watermarks }).to(new MemorySink<number>(), "sink");
  return pipeline;
}

/** Starts once the slow source has a watermark, and then yields as fast as it is read. */
async function* fast({ shared, endMs }: FastAndSlowArgument): AsyncGenerator<Batch<number>> {
  const times = new Int32Array(shared);
  while (Atomics.load(times, SLOW) === 0) await setImmediate();
  for (let atMs = 1; atMs <= endMs; atMs++) {
    const aheadMs = atMs - Atomics.load(times, SLOW);
    if (aheadMs > Atomics.load(times, FARTHEST_AHEAD)) {
      Atomics.store(times, FARTHEST_AHEAD, aheadMs);
    }
    Atomics.store(times, FAST, atMs);
    yield { records: [atMs], position: atMs };
  }
}

/** Continues whenever the fast source has reached the drift limit. */
async function* slow(argument: FastAndSlowArgument): AsyncGenerator<Batch<number>> {
  const { shared, driftMs, endMs } = argument;
  const times = new Int32Array(shared);
  yield { records: [1], position: 1 };
  // The second batch is requested before the first is processed, and the third after.
  yield { records: [1], position: 1 };
  for (let atMs = 1; atMs < endMs - driftMs; atMs += driftMs) {
    Atomics.store(times, SLOW, atMs);
    yield { records: [atMs], position: atMs };
    while (Atomics.load(times, FAST) < atMs + driftMs) await setImmediate();
  }
  Atomics.store(times, SLOW, endMs);
}
