import { type BenchOptions, percentile } from "@quorate/bench";

export interface LoopResult {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** The duration of a load that lasts `seconds` in a full run. */
export function loadSeconds({ quick }: BenchOptions, seconds: number): number {
  return quick ? 0.05 : seconds;
}

/** Runs `callers` callers for `seconds`. Each has one operation in flight, and completes at least one. */
export async function closedLoop(
  callers: number,
  seconds: number,
  operation: (caller: number) => Promise<unknown>,
): Promise<LoopResult> {
  const latenciesMs: number[] = [];
  const startedMs = performance.now();
  const endMs = startedMs + seconds * 1_000;
  const run = async (caller: number): Promise<void> => {
    let beginMs = performance.now();
    do {
      await operation(caller);
      const nowMs = performance.now();
      latenciesMs.push(nowMs - beginMs);
      beginMs = nowMs;
    } while (beginMs < endMs);
  };
  await Promise.all(Array.from({ length: callers }, (_, caller) => run(caller)));
  const elapsedSeconds = (performance.now() - startedMs) / 1_000;
  return {
    perSecond: latenciesMs.length / elapsedSeconds,
    p50Ms: percentile(latenciesMs, 50),
    p99Ms: percentile(latenciesMs, 99),
  };
}
