import type { Work } from "../alternating.ts";

/** The default export of a case's program. The runner kills the processes that it starts. */
export type StartWork = (directory: string, callers: number, valueBytes: number) => Promise<Work>;

/** A workload on which two builds can be compared. */
export interface ComparedCase {
  readonly package: string;
  readonly name: string;
  /** A module in `e2e/benchmarks/src/compared`. */
  readonly program: string;
  readonly callers: number;
  /** For the programs that write values of any size. */
  readonly valueBytes?: number;
  /** Operations in one slice. A fixed number gives both builds the same state and snapshots. */
  readonly operations: number;
}

const CLIENT_CASES: readonly [
  name: string,
  program: string,
  callers: number,
  operations: number,
][] = [
  ["actions, 1,000 in flight", "client-actions", 1_000, 3_000],
  ["actions, 64 in flight", "client-actions", 64, 640],
  ["actions and a listener, 64 in flight", "client-listener", 64, 640],
  ["a single action", "client-actions", 1, 50],
  ["queries, 64 in flight", "client-queries", 64, 1_280],
  ["a single query", "client-queries", 1, 100],
];

const STORES = [
  ["kv", "puts", "kv-puts"],
  ["message-queue", "publishes", "queue-publishes"],
  ["raft", "a client's values", "client-values"],
] as const;

export const CASES: readonly ComparedCase[] = [
  { package: "transport", name: "requests", program: "requests", callers: 64, operations: 12_000 },
  { package: "raft", name: "commits", program: "commits", callers: 64, operations: 1_280 },
  { package: "raft", name: "a single commit", program: "commits", callers: 1, operations: 60 },
  {
    package: "raft",
    name: "1,000 commits in flight",
    program: "commits",
    callers: 1_000,
    operations: 6_000,
  },
  { package: "raft", name: "replicate() calls", program: "calls", callers: 64, operations: 1_280 },
  {
    package: "raft",
    name: "orders on all nodes",
    program: "node-actions",
    callers: 63,
    operations: 1_260,
  },
  {
    package: "raft",
    name: "small calls from a client",
    program: "client-counts",
    callers: 1_000,
    operations: 5_000,
  },
  ...CLIENT_CASES.map(([name, program, callers, operations]) => ({
    package: "raft",
    name: `orders from a client: ${name}`,
    program,
    callers,
    operations,
  })),
  ...STORES.flatMap(([name, verb, program]) => [
    {
      package: name,
      name: `${verb} of 256 bytes`,
      program,
      callers: 64,
      valueBytes: 256,
      operations: 1_280,
    },
    {
      package: name,
      name: `${verb} of 64 KiB`,
      program,
      callers: 8,
      valueBytes: 65_536,
      operations: 48,
    },
  ]),
  { package: "reference-cluster", name: "orders", program: "orders", callers: 64, operations: 192 },
  {
    package: "distributed-lock",
    name: "Redis mutex",
    program: "mutex",
    callers: 1,
    operations: 100,
  },
];
