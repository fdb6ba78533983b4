import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { checkRange, DURATION, PROBABILITY, validate } from "../validation.ts";

/** Steady-state behavior of a disk. Other faults are injected with `rot`, `wipe` and `fill`. */
export interface DiskOptions {
  /**
   * Duration of one operation, in ms. Uniformly distributed.
   *
   * @default { min: 0.05, max: 0.5 }
   */
  readonly latencyMs?: { readonly min: number; readonly max: number };
  /** Probability that an operation takes `slowMs` instead. @default 0 */
  readonly slowProbability?: number;
  /** Duration of a slow operation, in ms. @default 100 */
  readonly slowMs?: number;
  /** Probability that a read or `open` fails with `io-error`. @default 0 */
  readonly readErrorProbability?: number;
  /** Probability that a write fails with `io-error` after writing some sectors. @default 0 */
  readonly writeErrorProbability?: number;
  /**
   * Probability that a sync or durable write fails with `io-error`. As on Linux, the unsynced data
   * stays readable, but no later sync makes it durable.
   *
   * @default 0
   */
  readonly syncErrorProbability?: number;
  /**
   * Probability that a durable write reports success but lands elsewhere in its file. Has no effect
   * unless `damagedNodes` allows corruption on this node.
   *
   * @default 0
   */
  readonly misdirectProbability?: number;
  /** Size of the disk. Writes beyond it fail with `no-space`. @default Infinity */
  readonly capacityBytes?: number;
  /**
   * Effect of a power loss on unsynced changes. With `random`, each one survives, vanishes or
   * tears. With `vanish`, all are lost.
   *
   * @default "random"
   */
  readonly atPowerLoss?: "random" | "vanish";
}

export const DISK_RULES: OptionRules<DiskOptions> = {
  latencyMs: is.options({ min: required(DURATION), max: required(DURATION) }),
  slowProbability: PROBABILITY,
  slowMs: DURATION,
  readErrorProbability: PROBABILITY,
  writeErrorProbability: PROBABILITY,
  syncErrorProbability: PROBABILITY,
  misdirectProbability: PROBABILITY,
  capacityBytes: is.number({ min: 0, max: Infinity }),
  atPowerLoss: is.oneOf("random", "vanish"),
};

/** Validates the options and applies defaults. @throws {SimulationError} `invalid-option`. */
export function checkedDiskOptions(options: DiskOptions): Required<DiskOptions> {
  const checked = {
    latencyMs: { min: 0.05, max: 0.5 },
    slowProbability: 0,
    slowMs: 100,
    readErrorProbability: 0,
    writeErrorProbability: 0,
    syncErrorProbability: 0,
    misdirectProbability: 0,
    capacityBytes: Infinity,
    atPowerLoss: "random",
    ...validate.options("the simulated disk", options, DISK_RULES),
  } satisfies Required<DiskOptions>;
  checkRange("latencyMs", checked.latencyMs);
  return checked;
}
