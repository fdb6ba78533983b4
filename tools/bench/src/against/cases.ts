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

const CLIENT_CASES: readonly [
  name: string,
  program: string,
  callers: number,
  operations: number,
][] = [
  ["actions, 1,000 in flight", "client-actions", 1_000, 1_000],
  ["actions, 64 in flight", "client-actions", 64, 640],
  ["actions and a listener, 64 in flight", "client-listener", 64, 640],
  ["a single action", "client-actions", 1, 50],
  ["queries, 64 in flight", "client-queries", 64, 1_280],
  ["a single query", "client-queries", 1, 100],
];

export const CASES: readonly ComparedCase[] = [
  { package: "transport", name: "requests", program: "requests", callers: 64, operations: 12_000 },
  { package: "raft", name: "commits", program: "commits", callers: 64, operations: 1_280 },
  { package: "raft", name: "replicate() calls", program: "calls", callers: 64, operations: 1_280 },
  ...CLIENT_CASES.map(([name, program, callers, operations]) => ({
    package: "raft",
    name: `orders from a client: ${name}`,
    program,
    callers,
    operations,
  })),
  { package: "reference-cluster", name: "orders", program: "orders", callers: 64, operations: 192 },
  {
    package: "distributed-lock",
    name: "Redis mutex",
    program: "mutex",
    callers: 1,
    operations: 100,
  },
];
