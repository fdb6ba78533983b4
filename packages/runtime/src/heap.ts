/**
 * How often V8 collects all garbage, for programs that own their process and move many bytes.
 *
 * @packageDocumentation
 */
import { getHeapStatistics, setFlagsFromString } from "node:v8";

/** Above the 32 MiB of young buffers at which V8 collects only what is young, which costs next to nothing. */
const LEAST_ROOM_BYTES = 48 * 2 ** 20;
/** A heap that is tiny now may be large at the next look. */
const MAX_GROWING_PERCENT = 600;

let collections: FinalizationRegistry<undefined> | undefined;

/**
 * From now on the heap of this process may double between two full collections, and a small one grow by some 48 MiB.
 *
 * V8 counts the bytes of buffers against the room of the old heap, and gives a heap of 10 MB about as much room. A
 * server that passes bytes on then spends a third of its time on full collections that find the same 10 MB alive.
 *
 * It sets V8's `--heap-growing-percent` for the whole process, unless Node was started with that flag. So it is for a
 * program to call, and never for a library. A second call has no effect.
 */
export function leaveRoomForBuffers(): void {
  if (collections || process.execArgv.some((flag) => /^--heap.growing.percent/.test(flag))) return;
  let percent = 0;
  const adjust = (): void => {
    const wanted = growingPercent(getHeapStatistics().used_heap_size);
    if (wanted !== percent) setFlagsFromString(`--heap-growing-percent=${(percent = wanted)}`);
    // Nobody holds it, so the next full collection tells of its end.
    collections?.register({}, undefined);
  };
  collections = new FinalizationRegistry(adjust);
  adjust();
}

/** In hundreds, so that it seldom changes. */
function growingPercent(heapBytes: number): number {
  return Math.min(MAX_GROWING_PERCENT, 100 * Math.ceil(LEAST_ROOM_BYTES / heapBytes));
}
