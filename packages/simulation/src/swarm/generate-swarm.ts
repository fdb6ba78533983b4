import { integerBetween, pick, type Random } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { DiskOptions } from "../disk/disk-options.ts";
import type { NetworkOptions } from "../network/network-options.ts";
import { generatePartition, PARTITION_SHAPES, type DirectedLink } from "../network/partition.ts";
import { DURATION, validate } from "../validation.ts";
import type { ClockOptions } from "../world/simulation-options.ts";
import { type Fault, FAULT_KIND, type FaultKind, type PlannedFault } from "./fault.ts";

/** The configuration generated from one seed: the cluster, its environment and its fault plan. */
export interface Swarm {
  /** Node names: `n1`, `n2` and so on. */
  readonly names: readonly string[];
  readonly network: NetworkOptions;
  readonly disk: DiskOptions;
  readonly clocks: ClockOptions;
  /** The faults, sorted by time. */
  readonly plan: readonly PlannedFault[];
}

/** The choices available to `generateSwarm`. */
export interface SwarmBounds {
  /** Cluster sizes, of which one is picked. */
  readonly clusterSizes: readonly number[];
  /** Length of the period in which faults start, in ms. */
  readonly durationMs: number;
  /** The kinds of fault that the program must tolerate. */
  readonly faults: readonly FaultKind[];
  /** Whether messages may be lost, duplicated or reordered. */
  readonly unreliableMessages: boolean;
}

const MAX_FAULTS = 200;

export const BOUNDS_RULES: OptionRules<SwarmBounds> = {
  clusterSizes: required({
    expected: "a non-empty array",
    accepts: (value) => Array.isArray(value) && value.length > 0,
    items: is.integer({ min: 1 }),
  }),
  durationMs: required(DURATION),
  faults: required(is.arrayOf(FAULT_KIND)),
  unreliableMessages: required(is.boolean),
};

/**
 * Generates a random configuration. Each kind of fault is left out of half of the runs, because one
 * kind can mask the bugs that another would expose ("Swarm testing", Groce et al., ISSTA 2012). A
 * plan has at most 200 faults.
 *
 * @throws {SimulationError} `invalid-option`.
 */
export function generateSwarm(random: Random, bounds: SwarmBounds): Swarm {
  validate.argument("random", random, is.random("next", "fork"));
  validate.options("generateSwarm", bounds, BOUNDS_RULES);
  const shape = random.fork("shape");
  const size = pick(shape, bounds.clusterSizes);
  const names = Array.from({ length: size }, (_, at) => `n${at + 1}`);
  return {
    names,
    network: generateNetwork(random.fork("network"), bounds.unreliableMessages),
    disk: generateDisk(random.fork("disk")),
    clocks: generateClocks(random.fork("clocks")),
    plan: generatePlan(random.fork("plan"), names, bounds),
  };
}

function generateNetwork(random: Random, unreliable: boolean): NetworkOptions {
  const mean = pick(random, [0.2, 1, 5, 20]);
  const faultRate = (max: number): number =>
    unreliable && random.next() < 0.5 ? max * random.next() : 0;
  return {
    latencyMs: { min: mean / 4, mean, max: mean * pick(random, [4, 20]) },
    lossProbability: faultRate(pick(random, [0.02, 0.3])),
    duplicationProbability: faultRate(pick(random, [0.05, 0.5])),
    reorderProbability: faultRate(pick(random, [0.05, 0.5])),
    reorderWindowMs: pick(random, [5, 50, 500]),
    connectMs: pick(random, [1, 20]),
  };
}

function generateDisk(random: Random): DiskOptions {
  return {
    latencyMs: pick(random, [
      { min: 0.01, max: 0.1 },
      { min: 0.1, max: 2 },
      { min: 1, max: 20 },
    ]),
    slowProbability: random.next() < 0.5 ? 0.01 * random.next() : 0,
    slowMs: pick(random, [50, 500]),
  };
}

function generateClocks(random: Random): ClockOptions {
  return { skewPpm: pick(random, [0, 100, 10_000]), wallOffsetMs: pick(random, [0, 1e3, 1e7]) };
}

function generatePlan(
  random: Random,
  names: readonly string[],
  { durationMs, faults }: SwarmBounds,
): readonly PlannedFault[] {
  const enabled = faults.filter(() => random.next() < 0.5);
  if (enabled.length === 0) return [];
  const meanGapMs = pick(random, [500, 2_000, 8_000]);
  const plan: PlannedFault[] = [];
  let atMs = 0;
  for (let number = 0; number < MAX_FAULTS; number++) {
    atMs += -meanGapMs * Math.log(1 - random.next());
    if (atMs >= durationMs) break;
    // Each fault has its own stream, so its random choices do not affect the next fault.
    const fault = generateFault(random.fork(`fault ${number}`), pick(random, enabled), names);
    plan.push({ number, atMs, fault });
  }
  return plan;
}

function generateFault(random: Random, kind: FaultKind, names: readonly string[]): Fault {
  const node = pick(random, names);
  const others = names.filter((name) => name !== node);
  const way: DirectedLink = [node, others.length > 0 ? pick(random, others) : node];
  const forMs = pick(random, [100, 1_000, 5_000]) * (0.5 + random.next());
  switch (kind) {
    case "crash":
    case "kill":
    case "pause":
    case "disk-full":
      return { kind, node, forMs };
    case "bit-rot":
      return { kind, node, thenKill: random.next() < 0.5 };
    case "wipe":
      return { kind, node };
    case "partition": {
      const shape = pick(random, PARTITION_SHAPES);
      const direction = random.next() < 0.7 ? "both" : "one-way";
      return { kind, shape, ways: generatePartition(random, names, shape, direction), forMs };
    }
    case "leader-cut-off": {
      const direction = pick(random, ["both", "both", "to-leader", "from-leader"] as const);
      return { kind, among: names, direction, forMs };
    }
    case "clog":
      return { kind, way, forMs };
    case "disconnect":
      return { kind, way };
    case "slow":
      return { kind, way, bytesPerSecond: pick(random, [1_000, 20_000]), forMs };
    case "clock-rate":
      return { kind, node, rate: 0.8 + 0.4 * random.next(), forMs };
    case "clock-jump":
      return { kind, node, byMs: integerBetween(random, -3_600_000, 3_600_000) };
    case "disk-errors":
      return { kind, node, disk: generateDiskErrors(random), forMs };
  }
}

function generateDiskErrors(random: Random): DiskOptions {
  const probability = pick(random, [0.01, 0.2]);
  const which = pick(random, [
    "readErrorProbability",
    "writeErrorProbability",
    "syncErrorProbability",
  ] as const);
  return { [which]: probability };
}
