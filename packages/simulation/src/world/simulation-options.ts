import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { checkedDiskOptions, type DiskOptions } from "../disk/disk-options.ts";
import type { NetworkOptions } from "../network/network-options.ts";
import { DURATION, SEED, validate } from "../validation.ts";

/** Options for `createSimulation`. By default no faults are injected. */
export interface SimulationOptions {
  /**
   * The source of all randomness. The same seed and program produce the same run. `1` and `"1"` are
   * different seeds.
   */
  readonly seed: string | number;
  /** Latency and fault rates of the network. */
  readonly network?: NetworkOptions;
  /** Initial latency and fault rates of every node's disk. */
  readonly disk?: DiskOptions;
  /** Differences between the nodes' clocks. */
  readonly clocks?: ClockOptions;
  /**
   * Maximum number of nodes whose durable data may be corrupted or wiped. See `FaultAtlas`.
   *
   * @default 0
   */
  readonly damagedNodes?: number;
  /**
   * Whether real timers, clocks, randomness and I/O throw `real-world` in simulated code.
   *
   * @default true
   */
  readonly guard?: boolean;
  /**
   * Maximum number of consecutive events at one simulated time. One more fails the simulation with
   * `stalled`, so that a retry loop with no delay cannot hang the test.
   *
   * @default 1_000_000
   */
  readonly maxEventsPerInstant?: number;
}

/** Differences between the nodes' clocks. */
export interface ClockOptions {
  /**
   * Maximum drift of each node's clock, fast or slow, in parts per million. Must be below 500,000.
   * Real clocks stay below about 200.
   *
   * @default 0
   */
  readonly skewPpm?: number;
  /**
   * Width of the range from which each node's wall clock offset is picked, in ms. Clocks also
   * start up to one second apart regardless of this option.
   *
   * @default 0
   */
  readonly wallOffsetMs?: number;
}

export interface CheckedSimulationOptions extends Required<SimulationOptions> {
  readonly clocks: Required<ClockOptions>;
}

const CLOCK_RULES: OptionRules<ClockOptions> = {
  skewPpm: {
    expected: "a number of at least 0 and below 500000",
    accepts: (value) => typeof value === "number" && value >= 0 && value < 500_000,
  },
  wallOffsetMs: DURATION,
};

const RULES: OptionRules<SimulationOptions> = {
  seed: required(SEED),
  network: is.object(),
  disk: is.object(),
  clocks: is.options(CLOCK_RULES),
  damagedNodes: is.integer({ min: 0, max: Infinity }),
  guard: is.boolean,
  maxEventsPerInstant: is.integer({ min: 1, max: Infinity }),
};

/** Validates the options and applies defaults. @throws {SimulationError} `invalid-option`. */
export function checkedSimulationOptions(options: SimulationOptions): CheckedSimulationOptions {
  const {
    seed,
    network = {},
    disk = {},
    clocks = {},
    damagedNodes = 0,
    guard = true,
    maxEventsPerInstant = 1_000_000,
  } = validate.options("createSimulation", options, RULES);
  const { skewPpm = 0, wallOffsetMs = 0 } = clocks;
  return {
    seed,
    network,
    disk: checkedDiskOptions(disk),
    clocks: { skewPpm, wallOffsetMs },
    damagedNodes,
    guard,
    maxEventsPerInstant,
  };
}
