import type { RunOptions } from "./define-bench.ts";
import { median } from "./percentile.ts";

/** The result of one run. */
export interface Sample {
  /** The measured figure, in the case's unit. */
  readonly value: number;
  /** Latency of one operation, if the case measures it. */
  readonly p50Ms?: number;
  readonly p99Ms?: number;
}

/** Performs the work once, including setup and cleanup, and times only the work. */
export type Run = () => Promise<Sample>;

/** Medians over all runs, in the case's unit. */
export interface Medians<Peer extends string> {
  readonly ours: number;
  readonly peers: Readonly<Record<Peer, number>>;
  /** NaN when the case has no limit. */
  readonly limit: number;
}

/** The target figure, in the case's unit, and whether it was met. */
export interface Goal {
  readonly goal: number;
  readonly met: boolean;
}

/** One workload, run on our implementation and on its peers. */
export interface Case<Peer extends string> {
  /** Names the work and its size: "durable append, one writer". */
  readonly case: string;
  /** The unit of the figures, such as "ms", "appends/s", "MB/s" or "M/s". */
  readonly unit: string;
  readonly ours: Run;
  /** The same work on other implementations, keyed by their commonly known names. */
  readonly peers?: Readonly<Record<Peer, Run>>;
  /** Measures the best that the machine can do, in the same unit. Called in every run. */
  readonly limit?: () => Promise<number>;
  readonly goal?: (medians: Medians<Peer>) => Goal;
}

/** One row of the report. `--json` prints it unchanged. */
export interface Row {
  readonly case: string;
  readonly value: number;
  /** Our lowest and highest figure, if there were several runs. */
  readonly range?: readonly [number, number];
  readonly unit: string;
  readonly p50Ms?: number;
  readonly p99Ms?: number;
  readonly peers: Readonly<Record<string, number>>;
  readonly limit?: number;
  readonly goal?: number;
  readonly met?: boolean;
}

/** Whether `options.case` selects any of these cases. If not, a file can skip its setup. */
export function isSelected(options: RunOptions, ...cases: readonly string[]): boolean {
  const text = options.case?.toLowerCase() ?? "";
  return cases.some((name) => name.toLowerCase().includes(text));
}

/**
 * Runs ours, then each peer, then the limit, and repeats that `options.runs` times, so that a
 * temporary slowdown of the machine affects all of them. Resolves with the medians, or with
 * `undefined` if `options.case` excludes this case. Prints progress to stderr. Rejects if a run
 * throws.
 */
export async function measured<Peer extends string = never>(
  options: RunOptions,
  work: Case<Peer>,
): Promise<Row | undefined> {
  if (!isSelected(options, work.case)) return undefined;
  const peers = Object.entries<Run>(work.peers ?? {});
  const ours: Sample[] = [];
  const peerValues = new Map(peers.map(([name]) => [name, [] as number[]]));
  const limits: number[] = [];
  for (let run = 1; run <= options.runs; run++) {
    process.stderr.write(`${work.case}: run ${run} of ${options.runs}\n`);
    ours.push(await work.ours());
    for (const [name, peer] of peers) peerValues.get(name)?.push((await peer()).value);
    if (work.limit) limits.push(await work.limit());
  }
  const medianOfPeers = Object.fromEntries(
    [...peerValues].map(([name, all]) => [name, median(all)]),
  );
  return row(work, ours, medianOfPeers as Record<Peer, number>, limits);
}

function row<Peer extends string>(
  work: Case<Peer>,
  ours: readonly Sample[],
  peers: Readonly<Record<Peer, number>>,
  limits: readonly number[],
): Row {
  const values = ours.map((sample) => sample.value);
  const value = median(values);
  const limit = limits.length > 0 ? median(limits) : Number.NaN;
  return {
    case: work.case,
    value,
    ...(values.length > 1 && { range: [Math.min(...values), Math.max(...values)] as const }),
    unit: work.unit,
    ...latency("p50Ms", ours),
    ...latency("p99Ms", ours),
    peers,
    ...(limits.length > 0 && { limit }),
    ...work.goal?.({ ours: value, peers, limit }),
  };
}

function latency<Name extends "p50Ms" | "p99Ms">(
  name: Name,
  samples: readonly Sample[],
): Partial<Record<Name, number>> {
  const values = samples.flatMap((sample) => sample[name] ?? []);
  return values.length > 0 ? ({ [name]: median(values) } as Record<Name, number>) : {};
}
