import { integerBetween, pick, type Random } from "@quorate/runtime";

/** How one life of the process ends. */
export type LifeEnd = "crash" | "crash in a commit" | "kill" | "stop" | "savepoint";

/** The kinds of fault that can be injected during a life. */
export type LifeFault =
  | "throws"
  | "sources"
  | "sinks"
  | "store"
  | "disk"
  | "again"
  | "clock"
  | "pauses"
  | "slow store"
  | "slow calls";

export interface PlannedLife {
  /** Identifies the life. `--only 3,7` injects faults in those two lives only. */
  readonly number: number;
  readonly subtasks: number;
  readonly end: LifeEnd;
  readonly afterMs: number;
  readonly faults: readonly LifeFault[];
  /** Probability that a call fails. */
  readonly failureProbability: number;
}

const ENDS = ["crash", "crash in a commit", "kill", "stop", "savepoint"] as const;
const FAULTS = ["throws", "sources", "sinks", "store", "disk", "again", "clock", "pauses"] as const;

/** Generates a plan. Each kind of fault is disabled in half of the plans. */
export function generateLives(random: Random, firstNumber = 0): readonly PlannedLife[] {
  const enabled = FAULTS.filter(() => random.next() < 0.5);
  const spanMs = pick(random, [30, 100, 400]);
  const isRescaled = random.next() < 0.6;
  const maxSubtasks = pick(random, [1, 2, 3, 4]);
  return Array.from({ length: integerBetween(random, 0, 6) }, (_, number) => {
    const own = random.fork(`life ${number}`);
    return {
      number: firstNumber + number,
      subtasks: isRescaled ? integerBetween(own, 1, 4) : maxSubtasks,
      end: pick(own, ENDS),
      afterMs: spanMs * own.next(),
      faults: enabled.filter(() => own.next() < 0.5),
      failureProbability: pick(own, [0.01, 0.05, 0.3]),
    };
  });
}

/** A long life whose only fault is that some or all asynchronous calls take a minute. */
export function slowLife(random: Random, number: number): PlannedLife {
  return {
    number,
    subtasks: integerBetween(random, 1, 4),
    end: pick(random, ENDS),
    afterMs: integerBetween(random, 10_000, 90_000),
    faults: ["slow calls"],
    failureProbability: pick(random, [0.05, 0.3, 1]),
  };
}

/** A life whose only fault is that the store takes longer than the checkpoint timeout. */
export function slowStoreLife(random: Random, number: number): PlannedLife {
  return { ...lastLife(random, number), end: "kill", afterMs: 1_000, faults: ["slow store"] };
}

/** A life without faults, which runs until the sources end. */
export function lastLife(random: Random, number: number): PlannedLife {
  const subtasks = integerBetween(random.fork("last life"), 1, 4);
  return { number, subtasks, end: "stop", afterMs: Infinity, faults: [], failureProbability: 0 };
}

export function describeLife(life: PlannedLife): string {
  const { number, subtasks, end, afterMs, faults, failureProbability } = life;
  const wrong = faults.length > 0 ? `, ${faults.join(", ")} fail (${failureProbability})` : "";
  return `life #${number}: ${subtasks} subtasks${wrong}, ${end} after ${afterMs.toFixed(3)} ms`;
}
