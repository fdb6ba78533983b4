import { integerBetween, type Random } from "@quorate/runtime";

/** A client's plan for one acquisition of a lock. */
export interface Turn {
  readonly holdMs: number;
  /** Whether the client keeps writing when the lock may be lost, as a paused process would. */
  readonly isCareless: boolean;
  /** When and for how long the client is partitioned from all nodes. */
  readonly cut: { readonly while: "asking" | "holding"; readonly forMs: number } | undefined;
}

const SHORT_HOLD_MS = { min: 0, max: 400 };
const CUT_SHARE = 0.15;
const CUT_ASKING_SHARE = 0.3;
/** Duration of a client partition. Usually longer than the session TTL. */
const CUT_MS = { min: 1_500, max: 4_500 };
/** How long after a partition the holder keeps the lock, or believes that it does. */
const AFTER_CUT_MS = 300;

export function drawTurn(random: Random): Turn {
  const isCareless = random.next() < 0.5;
  if (random.next() >= CUT_SHARE) {
    const { min, max } = SHORT_HOLD_MS;
    return { holdMs: integerBetween(random, min, max), isCareless, cut: undefined };
  }
  const forMs = integerBetween(random, CUT_MS.min, CUT_MS.max);
  const cut = { while: random.next() < CUT_ASKING_SHARE ? "asking" : "holding", forMs } as const;
  return { holdMs: forMs + AFTER_CUT_MS, isCareless, cut };
}
