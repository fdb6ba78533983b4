import { is, type Rule } from "@quorate/runtime/options/internal";
import type { DiskOptions } from "../disk/disk-options.ts";
import type { PartitionShape, DirectedLink } from "../network/partition.ts";

/**
 * One fault and, as `forMs`, its duration. All of its parameters are fixed before the run starts.
 * A `crash` is a power loss, whereas a `kill` ends only the process. A `clog` holds back the frames
 * of a link, and delivers them afterward.
 */
export type Fault =
  | { readonly kind: "crash" | "kill" | "pause"; readonly node: string; readonly forMs: number }
  | {
      readonly kind: "partition";
      readonly shape: PartitionShape;
      readonly ways: readonly DirectedLink[];
      readonly forMs: number;
    }
  | {
      /** Isolates the node that is leader when the fault starts, in one or both directions. */
      readonly kind: "leader-cut-off";
      readonly among: readonly string[];
      readonly direction: "both" | "to-leader" | "from-leader";
      readonly forMs: number;
    }
  | { readonly kind: "clog"; readonly way: DirectedLink; readonly forMs: number }
  | {
      readonly kind: "slow";
      readonly way: DirectedLink;
      readonly bytesPerSecond: number;
      readonly forMs: number;
    }
  | { readonly kind: "disconnect"; readonly way: DirectedLink }
  | {
      readonly kind: "clock-rate";
      readonly node: string;
      readonly rate: number;
      readonly forMs: number;
    }
  | { readonly kind: "clock-jump"; readonly node: string; readonly byMs: number }
  | { readonly kind: "disk-full"; readonly node: string; readonly forMs: number }
  | {
      readonly kind: "disk-errors";
      readonly node: string;
      readonly disk: DiskOptions;
      readonly forMs: number;
    }
  | {
      readonly kind: "bit-rot";
      readonly node: string;
      /** Whether to kill the process too, so that the restart reads the corrupt file. */
      readonly thenKill: boolean;
    }
  | { readonly kind: "wipe"; readonly node: string };

/** The name of a kind of fault. */
export type FaultKind = Fault["kind"];

/** All kinds of fault. */
export const FAULT_KINDS: readonly FaultKind[] = [
  "crash",
  "kill",
  "pause",
  "partition",
  "clog",
  "slow",
  "disconnect",
  "clock-rate",
  "clock-jump",
  "disk-full",
  "disk-errors",
  "bit-rot",
  "wipe",
  "leader-cut-off",
];

export const FAULT_KIND: Rule = is.oneOf(...FAULT_KINDS);

/** A scheduled fault. `number` identifies it in `TargetOptions.only`. */
export interface PlannedFault {
  readonly number: number;
  readonly atMs: number;
  readonly fault: Fault;
}

/** Formats a planned fault as one human-readable line. */
export function describeFault({ number, atMs, fault }: PlannedFault): string {
  return `#${number} at ${(atMs / 1_000).toFixed(3)} s: ${formatFault(fault)}`;
}

function formatFault(fault: Fault): string {
  const { kind } = fault;
  const time = "forMs" in fault ? ` for ${(fault.forMs / 1_000).toFixed(3)} s` : "";
  if (kind === "partition") {
    return `partition (${fault.shape}) ${fault.ways.map(arrow).join(" ")}${time}`;
  }
  if (kind === "leader-cut-off") return `leader cut off (${fault.direction})${time}`;
  if (kind === "slow") return `slow ${arrow(fault.way)} ${fault.bytesPerSecond} B/s${time}`;
  if (kind === "clog" || kind === "disconnect") return `${kind} ${arrow(fault.way)}${time}`;
  if (kind === "clock-rate") return `clock of ${fault.node} × ${fault.rate.toFixed(3)}${time}`;
  if (kind === "clock-jump") return `wall clock of ${fault.node} by ${fault.byMs} ms`;
  if (kind === "disk-errors") return `disk of ${fault.node} ${JSON.stringify(fault.disk)}${time}`;
  if (kind === "bit-rot" && fault.thenKill) return `bit-rot ${fault.node}, and kill`;
  return `${kind} ${fault.node}${time}`;
}

function arrow([from, to]: DirectedLink): string {
  return `${from}→${to}`;
}
