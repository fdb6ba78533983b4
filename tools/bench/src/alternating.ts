import type { Run } from "./measured.ts";
import { median } from "./percentile.ts";

/** Sends this many requests and resolves when all have completed. */
export type Work = (requests: number) => Promise<void>;

/** The number of slices in one run, and the number of requests in each slice. */
export interface Slices {
  readonly count: number;
  readonly requests: number;
}

/** The results of workloads that are measured in alternating slices. */
export interface Alternation<Name extends string> {
  /** For each workload, a run that returns its median requests/s over the slices of that run. */
  readonly runs: Readonly<Record<Name, Run>>;
  /** Throughput of the first workload divided by another's: the median over all slices so far. */
  readonly ratio: (to: Name) => number;
  /** CPU time of this process per request of a workload, in microseconds, over all runs so far. */
  readonly processorMicros: (name: Name) => number;
}

interface Measured {
  /** Requests/s of each slice of the current run. */
  readonly rates: number[];
  /** Requests/s of every slice so far. */
  readonly all: number[];
  processorMicros: number;
  requests: number;
}

/**
 * Interleaves workloads in short slices. The speed of a shared machine varies from second to second
 * by enough to hide a difference of 5 %. The run of the first workload measures all of them; the
 * other runs return the figures that it recorded.
 */
export function alternating<Name extends string>(
  works: Readonly<Record<Name, Work>>,
  { count, requests }: Slices,
): Alternation<Name> {
  const entries = Object.entries<Work>(works) as [Name, Work][];
  const [first] = entries[0] as [Name, Work];
  const measured = Object.fromEntries(
    entries.map(([name]) => [name, { rates: [], all: [], processorMicros: 0, requests: 0 }]),
  ) as unknown as Record<Name, Measured>;
  const measure = async (): Promise<void> => {
    for (const [name, work] of entries) {
      const { rates, all } = measured[name];
      rates.length = 0;
      // Warms up connections. The first run also warms up the JIT, which takes some 10,000 calls.
      await work(all.length === 0 ? count * requests : requests);
    }
    for (let slice = 0; slice < count; slice++) {
      const turn = slice % 2 === 0 ? entries : entries.toReversed();
      for (const [name, work] of turn) await timed(work, requests, measured[name]);
    }
  };
  const run = (name: Name, isFirst: boolean): Run => {
    return async () => {
      if (isFirst) await measure();
      return { value: median(measured[name].rates) };
    };
  };
  return {
    runs: Object.fromEntries(
      entries.map(([name], at) => [name, run(name, at === 0)]),
    ) as unknown as Record<Name, Run>,
    ratio: (to) =>
      median(measured[first].all.map((rate, at) => rate / (measured[to].all[at] as number))),
    processorMicros: (name) => measured[name].processorMicros / measured[name].requests,
  };
}

async function timed(work: Work, requests: number, into: Measured): Promise<void> {
  const before = process.cpuUsage();
  const startedAt = performance.now();
  await work(requests);
  const rate = (1_000 * requests) / (performance.now() - startedAt);
  const { user, system } = process.cpuUsage(before);
  into.rates.push(rate);
  into.all.push(rate);
  into.processorMicros += user + system;
  into.requests += requests;
}

/** A workload of `concurrency` callers. Each sends its next request when its last one completes. */
export function closedLoop(concurrency: number, send: () => Promise<unknown>): Work {
  return async (requests) => {
    let left = requests;
    const caller = async (): Promise<void> => {
      while (left-- > 0) await send();
    };
    await Promise.all(Array.from({ length: concurrency }, caller));
  };
}
