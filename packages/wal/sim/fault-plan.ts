import { integerBetween, pick, type Random } from "@quorate/runtime";
import type { DiskOptions } from "@quorate/simulation";

/** The fault injected into one incarnation of the process that has the log open. */
export type Fault =
  | { readonly kind: "crash" | "kill" | "disk-full"; readonly afterMs: number }
  | { readonly kind: "disk-errors"; readonly disk: DiskOptions; readonly afterMs: number }
  | { readonly kind: "rot-before-opening" | "rot-while-open" };

export interface PlannedIncarnation {
  /** Identifies the incarnation: `--only 3,7` injects only the faults of these two. */
  readonly number: number;
  readonly fault: Fault;
  /** Whether the incarnation ends with a power cut instead of a process kill. */
  readonly thenLosesPower: boolean;
}

const KINDS = [
  "crash",
  "kill",
  "disk-full",
  "disk-errors",
  "rot-before-opening",
  "rot-while-open",
] as const;

/** Generates a random plan. Each kind of fault is disabled in half of the runs. */
export function planIncarnations(random: Random): readonly PlannedIncarnation[] {
  const enabled = KINDS.filter(() => random.next() < 0.5);
  if (enabled.length === 0) enabled.push("crash");
  const spanMs = pick(random, [1, 10, 50]);
  return Array.from({ length: integerBetween(random, 2, 12) }, (_, number) => {
    const forked = random.fork(`life ${number}`);
    return {
      number,
      fault: randomFault(forked, pick(forked, enabled), spanMs),
      thenLosesPower: forked.next() < 0.5,
    };
  });
}

export function describeIncarnation({ number, fault, thenLosesPower }: PlannedIncarnation): string {
  const after = "afterMs" in fault ? ` after ${fault.afterMs.toFixed(3)} ms` : "";
  const disk = fault.kind === "disk-errors" ? ` ${JSON.stringify(fault.disk)}` : "";
  const then = fault.kind.startsWith("disk") ? `, then ${thenLosesPower ? "crash" : "kill"}` : "";
  return `incarnation #${number}: ${fault.kind}${disk}${after}${then}`;
}

function randomFault(random: Random, kind: (typeof KINDS)[number], spanMs: number): Fault {
  if (kind === "rot-before-opening" || kind === "rot-while-open") return { kind };
  // Some faults strike while the log is being opened.
  const afterMs = spanMs * random.next();
  return kind === "disk-errors"
    ? { kind, disk: randomDiskErrors(random), afterMs }
    : { kind, afterMs };
}

function randomDiskErrors(random: Random): DiskOptions {
  const setting = pick(random, [
    "readErrorProbability",
    "writeErrorProbability",
    "syncErrorProbability",
  ] as const);
  return { [setting]: pick(random, [0.02, 0.3]) };
}
