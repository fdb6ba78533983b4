import { setImmediate } from "node:timers/promises";
import type { VirtualClock } from "@quorate/runtime/testing";

/**
 * Alternates between running pending work and advancing the clock by 1 ms, until `promise` settles.
 */
export async function pump<T>(clock: VirtualClock, promise: Promise<T>): Promise<T> {
  let isSettled = false;
  const settle = (): void => void (isSettled = true);
  promise.then(settle, settle);
  await pumpUntil(clock, () => isSettled);
  return promise;
}

/** Same as `pump`, until `isTrue` returns true. */
export async function pumpUntil(clock: VirtualClock, isTrue: () => boolean): Promise<void> {
  for (let turn = 0; !isTrue(); turn++) {
    if (turn > 100_000) throw new Error("the condition never became true");
    await setImmediate();
    await clock.advance(1);
  }
}
