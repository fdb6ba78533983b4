import { integerBetween, type Random } from "@quorate/runtime";

/** A client's plan for one acquisition of a lock. */
export interface Turn {
  readonly holdMs: number;
  /** Whether the client keeps writing when the lock may be lost, as a paused process would. */
  readonly ignoresLockLoss: boolean;
  /** When and for how long the client is partitioned from all nodes. */
  readonly partition:
    | { readonly phase: "acquiring" | "holding"; readonly durationMs: number }
    | undefined;
}

const SHORT_HOLD_MS = { min: 0, max: 400 };
const PARTITION_PROBABILITY = 0.15;
const WHILE_ACQUIRING_PROBABILITY = 0.3;
/** Duration of a client partition. Usually longer than the session TTL. */
const PARTITION_MS = { min: 1_500, max: 4_500 };
/** How long after a partition the holder keeps the lock, or believes that it does. */
const HOLD_AFTER_PARTITION_MS = 300;

export function generateTurn(random: Random): Turn {
  const ignoresLockLoss = random.next() < 0.5;
  if (random.next() >= PARTITION_PROBABILITY) {
    const { min, max } = SHORT_HOLD_MS;
    return { holdMs: integerBetween(random, min, max), ignoresLockLoss, partition: undefined };
  }
  const durationMs = integerBetween(random, PARTITION_MS.min, PARTITION_MS.max);
  const partition = {
    phase: random.next() < WHILE_ACQUIRING_PROBABILITY ? "acquiring" : "holding",
    durationMs,
  } as const;
  return { holdMs: durationMs + HOLD_AFTER_PARTITION_MS, ignoresLockLoss, partition };
}
