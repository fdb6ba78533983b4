import type { Clock, Timer } from "@quorate/runtime";

/**
 * Calls `tick` every `stepMs` with the milliseconds that have passed, until it is cancelled. Time is let
 * in in small steps: a process that was paused is told of no more than two of them.
 *
 * @internal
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
