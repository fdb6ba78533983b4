import type { Sample } from "@quorate/bench";

/** Untimed calls before each measurement, so that the JIT has compiled the code. */
const MAX_WARM_UP_CALLS = 200;

/** Returns the sorted durations of `count` sequential calls, in milliseconds. */
export async function eachTime(count: number, call: () => Promise<unknown>): Promise<number[]> {
  for (let done = 0; done < Math.min(MAX_WARM_UP_CALLS, count); done++) await call();
  const durations: number[] = [];
  for (let done = 0; done < count; done++) {
    const startedAt = performance.now();
    await call();
    durations.push(performance.now() - startedAt);
  }
  return durations.sort((a, b) => a - b);
}

/** Summarizes sorted durations as a sample whose value is the median. */
export function p50(sorted: readonly number[]): Sample {
  const quantile = (share: number): number => sorted[Math.floor(share * (sorted.length - 1))]!;
  return { value: quantile(0.5), p50Ms: quantile(0.5), p99Ms: quantile(0.99) };
}
