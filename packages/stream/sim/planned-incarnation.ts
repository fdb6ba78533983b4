import { integerBetween, pick, type Random } from "@quorate/runtime";

/** How one incarnation of the process ends. */
export type IncarnationEnd = "crash" | "crash in a commit" | "kill" | "stop" | "savepoint";

/** The kinds of fault that can be injected during an incarnation. */
export type IncarnationFault =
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

export interface PlannedIncarnation {
  /** Identifies the incarnation. `--only 3,7` injects faults in those two incarnations only. */
  readonly number: number;
  readonly subtasks: number;
  readonly end: IncarnationEnd;
  readonly afterMs: number;
  readonly faults: readonly IncarnationFault[];
  /** Probability that a call fails. */
  readonly failureProbability: number;
}

const ENDS = ["crash", "crash in a commit", "kill", "stop", "savepoint"] as const;
const FAULTS = ["throws", "sources", "sinks", "store", "disk", "again", "clock", "pauses"] as const;

/** Generates a plan. Each kind of fault is disabled in half of the plans. */
export function generateIncarnations(
  random: Random,
  firstNumber = 0,
): readonly PlannedIncarnation[] {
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

/** A long incarnation whose only fault is that some or all asynchronous calls take a minute. */
export function slowIncarnation(random: Random, number: number): PlannedIncarnation {
  return {
    number,
    subtasks: integerBetween(random, 1, 4),
    end: pick(random, ENDS),
    afterMs: integerBetween(random, 10_000, 90_000),
    faults: ["slow calls"],
    failureProbability: pick(random, [0.05, 0.3, 1]),
  };
}

/** An incarnation whose only fault is that the store takes longer than the checkpoint timeout. */
export function slowStoreIncarnation(random: Random, number: number): PlannedIncarnation {
  return {
    ...lastIncarnation(random, number),
    end: "kill",
    afterMs: 1_000,
    faults: ["slow store"],
  };
}

/** An incarnation without faults, which runs until the sources end. */
export function lastIncarnation(random: Random, number: number): PlannedIncarnation {
  const subtasks = integerBetween(random.fork("last life"), 1, 4);
  return { number, subtasks, end: "stop", afterMs: Infinity, faults: [], failureProbability: 0 };
}

export function describeIncarnation(incarnation: PlannedIncarnation): string {
  const { number, subtasks, end, afterMs, faults, failureProbability } = incarnation;
  const wrong = faults.length > 0 ? `, ${faults.join(", ")} fail (${failureProbability})` : "";
  return `incarnation #${number}: ${subtasks} subtasks${wrong}, ${end} after ${afterMs.toFixed(3)} ms`;
}
