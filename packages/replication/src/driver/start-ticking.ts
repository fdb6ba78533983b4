import type { Clock, Timer } from "@quorate/runtime";

/**
 * Calls `tick` every `stepMs` with the elapsed time, until cancelled. The elapsed time is capped at
 * two steps, so that a pause of this process does not expire every timeout.
 */
export function startTicking(
  clock: Clock,
  stepMs: number,
  tick: (elapsedMs: number, nowMs: number) => void,
): Timer {
  let isCancelled = false;
  let timer: Timer;
  const tickAfter = (lastMs: number): void => {
    timer = clock.setTimer(stepMs, () => {
      const nowMs = clock.now();
      tick(Math.min(nowMs - lastMs, 2 * stepMs), nowMs);
      if (!isCancelled) tickAfter(nowMs);
    });
  };
  tickAfter(clock.now());
  return {
    cancel: () => {
      isCancelled = true;
      timer.cancel();
    },
  };
}
