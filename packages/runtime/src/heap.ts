/**
 * Garbage collector tuning for programs that move a lot of data through buffers.
 *
 * @packageDocumentation
 */
import { getHeapStatistics, setFlagsFromString } from "node:v8";

/** Exceeds the 32 MiB of new buffers at which V8 runs a cheap young-generation collection. */
const MIN_HEADROOM_BYTES = 48 * 2 ** 20;
/** Caps the growth factor, because a tiny heap may be large by the next adjustment. */
const MAX_GROWING_PERCENT = 600;

let collections: FinalizationRegistry<undefined> | undefined;

/**
 * Lets the heap double between full garbage collections, and lets a small heap grow by about 48 MiB.
 *
 * V8 counts buffer memory against the old generation's limit, and gives a 10 MB heap only about
 * 10 MB of headroom. A server that forwards data then runs full collections almost continuously.
 *
 * This sets V8's `--heap-growing-percent` for the whole process, unless Node.js was started with
 * that flag. Call it from an application, never from a library. A second call has no effect.
 */
export function leaveRoomForBuffers(): void {
  if (collections || process.execArgv.some((flag) => /^--heap.growing.percent/.test(flag))) return;
  let percent = 0;
  const adjust = (): void => {
    const wanted = growingPercent(getHeapStatistics().used_heap_size);
    if (wanted !== percent) setFlagsFromString(`--heap-growing-percent=${wanted}`);
    percent = wanted;
    // This object is unreachable, so the next full collection calls `adjust` again.
    collections?.register({}, undefined);
  };
  collections = new FinalizationRegistry(adjust);
  adjust();
}

/** Rounded up to a multiple of 100, so that the flag rarely changes. */
function growingPercent(heapBytes: number): number {
  return Math.min(MAX_GROWING_PERCENT, 100 * Math.ceil(MIN_HEADROOM_BYTES / heapBytes));
}
