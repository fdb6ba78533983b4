import { cpus } from "node:os";
import { fdatasyncMs } from "./fdatasync-time.ts";
import { loopbackRttMs } from "./loopback-round-trip.ts";

/** The machine that ran the benchmarks. Figures are comparable only on similar machines. */
export interface Machine {
  readonly cpu: string;
  readonly cores: number;
  readonly node: string;
  /** Median time of a 4 KiB write and its fdatasync in the temporary directory. */
  readonly fdatasyncMs: number;
  /** Median round-trip time of 256 bytes to a `node:net` echo server on 127.0.0.1. */
  readonly loopbackRttMs: number;
}

/** Measures the disk and the loopback interface, which takes well under a second. */
export async function describeMachine(): Promise<Machine> {
  return {
    cpu: cpus()[0]?.model.trim() ?? "unknown",
    cores: cpus().length,
    node: process.version,
    fdatasyncMs: rounded(await fdatasyncMs()),
    loopbackRttMs: rounded(await loopbackRttMs()),
  };
}

// Neither measurement is repeatable to better than a microsecond.
function rounded(ms: number): number {
  return Math.round(ms * 1_000) / 1_000;
}
