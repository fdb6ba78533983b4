import { parsed, UsageError } from "@quorate/command-line";

const DEFAULT_WORKLOAD: WorkloadName = "kv";

/** The fault names, in display order. docs/chaos.md describes each fault. */
export const FAULTS = [
  "kill",
  "pause",
  "partition",
  "slow",
  "clock",
  "fsync-error",
  "disk-full",
  "power-cut",
  "members",
] as const;

export type FaultName = (typeof FAULTS)[number];

/** The client workloads that can run while faults are injected. */
export const WORKLOADS = ["kv", "lock", "live", "queue", "http"] as const;

export type WorkloadName = (typeof WORKLOADS)[number];

export const USAGE =
  "usage: pnpm chaos [--minutes M] [--nodes 3|5] [--consensus raft|paxos] [--seed S]\n" +
  "                  [--engine memory|lmdb] [--history FILE] [--json]\n" +
  `                  [--workload ${WORKLOADS.join(",")}]   (default: ${DEFAULT_WORKLOAD})\n` +
  `                  [--faults ${FAULTS.join(",")}]`;

/** The parsed command line. */
export interface Command {
  /** How long faults are injected, excluding startup, healing and checking. */
  readonly minutes: number;
  readonly nodes: number;
  readonly consensus: "raft" | "paxos";
  /** Where the nodes hold the state of their key-value stores. */
  readonly engine: "memory" | "lmdb";
  readonly workloads: readonly WorkloadName[];
  readonly faults: readonly FaultName[];
  readonly seed: number;
  readonly history: string | undefined;
  readonly json: boolean;
}

const DEFAULT_MINUTES = "1";
/** Limited by the capacity of a history. */
const MAX_MINUTES = 60;
const DEFAULT_NODES = "3";

/**
 * @param freshSeed The seed to use if `--seed` is not given.
 * @throws {UsageError}
 */
export function parseCommand(args: readonly string[], freshSeed: number): Command {
  // pnpm forwards the "--" in `pnpm chaos -- --json` as an argument.
  const argv = args[0] === "--" ? args.slice(1) : [...args];
  const { values } = parsed({ args: argv, options: OPTIONS });
  const minutes = Number(values.minutes);
  if (!(minutes > 0 && minutes <= MAX_MINUTES)) {
    throw new UsageError(
      `--minutes must be above 0 and at most ${MAX_MINUTES}, not ${values.minutes}`,
    );
  }
  if (values.nodes !== "3" && values.nodes !== "5") {
    throw new UsageError(`--nodes must be 3 or 5, not ${values.nodes}`);
  }
  const { consensus, engine } = values;
  if (engine !== "memory" && engine !== "lmdb") {
    throw new UsageError(`--engine must be memory or lmdb, not ${engine}`);
  }
  if (consensus !== "raft" && consensus !== "paxos") {
    throw new UsageError(`--consensus must be raft or paxos, not ${consensus}`);
  }
  const seed = values.seed === undefined ? freshSeed : Number(values.seed);
  if (!(Number.isSafeInteger(seed) && seed >= 0)) {
    throw new UsageError(`--seed must be a non-negative integer, not ${values.seed}`);
  }
  const { nodes, history, json } = values;
  const cluster = { nodes: Number(nodes), consensus, engine } as const;
  const workloads = parseNames("--workload", values.workload, WORKLOADS);
  const faults = parseNames("--faults", values.faults, FAULTS);
  return { minutes, ...cluster, workloads, faults, seed, history, json };
}

/** Parses and validates a comma-separated list of names, and removes duplicates. */
function parseNames<N extends string>(option: string, list: string, names: readonly N[]): N[] {
  return [...new Set(list.split(","))].map((name) => {
    const known = names.find((each) => each === name);
    if (known) return known;
    throw new UsageError(
      `${option}: unknown value "${name}"; valid values are ${names.join(", ")}`,
    );
  });
}

const OPTIONS = {
  minutes: { type: "string", default: DEFAULT_MINUTES },
  nodes: { type: "string", default: DEFAULT_NODES },
  consensus: { type: "string", default: "raft" },
  engine: { type: "string", default: "memory" },
  workload: { type: "string", default: DEFAULT_WORKLOAD },
  faults: { type: "string", default: FAULTS.join(",") },
  seed: { type: "string" },
  history: { type: "string" },
  json: { type: "boolean", default: false },
} as const;
