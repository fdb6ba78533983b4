import type { Work } from "../alternating.ts";

/** The default export of a case's program. The runner kills the processes that it starts. */
export type StartWork = (directory: string, callers: number) => Promise<Work>;

/** A workload on which two builds can be compared. */
export interface ComparedCase {
  readonly package: string;
  readonly name: string;
  /** A module in `e2e/benchmarks/src/compared`. */
  readonly program: string;
  readonly callers: number;
  /** Operations in one slice. A fixed number gives both builds the same state and snapshots. */
  readonly operations: number;
}

export const CASES: readonly ComparedCase[] = [
  { package: "transport", name: "requests", program: "requests", callers: 64, operations: 12_000 },
  { package: "raft", name: "commits", program: "commits", callers: 64, operations: 1_280 },
  { package: "raft", name: "replicate() calls", program: "calls", callers: 64, operations: 1_280 },
  { package: "reference-cluster", name: "orders", program: "orders", callers: 64, operations: 192 },
  {
    package: "distributed-lock",
    name: "Redis mutex",
    program: "mutex",
    callers: 1,
    operations: 100,
  },
];
