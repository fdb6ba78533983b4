import { describeValue } from "@quorate/runtime/options/internal";
import type { ScheduledCall } from "./timers.ts";

/** The record of a timer whose action threw. */
export interface TimerFailure {
  readonly name: string;
  readonly atMs: number;
  readonly failedAtMs: number;
  readonly error: string;
  /** Estimated size of the arguments. */
  readonly bytes: number;
  /** The number of earlier failures that had been dropped once this one was added. */
  readonly dropped: number;
}

/** A timer whose action threw at `atMs`. `bytes` is the estimated size of its arguments. */
export interface Failure {
  readonly timer: ScheduledCall;
  readonly bytes: number;
  readonly atMs: number;
  readonly error: string;
}

type FailedCall = Pick<ScheduledCall, "action" | "args"> & { readonly failure: TimerFailure };

/** Beyond either limit, the oldest failures are dropped and counted. */
const MAX_FAILED_TIMERS = 10_000;
const MAX_FAILED_BYTES = 64 * 1024 * 1024;
const MAX_ERROR_CHARACTERS = 1_000;
const MAX_EXPLAINED_NAMES = 100;

/** The timers whose action threw, oldest first. Several may have the same name. */
export class FailedTimers {
  #calls: FailedCall[];
  #bytes: number;

  constructor(stored: readonly ScheduledCall[]) {
    this.#calls = stored.filter((timer): timer is ScheduledCall & FailedCall => !!timer.failure);
    this.#bytes = bytesOf(this.#calls);
  }

  get size(): number {
    return this.#calls.length;
  }

  get dropped(): number {
    return this.#calls.at(-1)?.failure.dropped ?? 0;
  }

  /** Returns their stored form: timers that are never due. */
  stored(): ScheduledCall[] {
    return this.#calls.map((call, at) => ({ ...call, name: `\0failed/${at}`, atMs: Infinity }));
  }

  named(name: string): FailedCall[] {
    return this.#calls.filter(({ failure }) => failure.name === name);
  }

  add({ timer: { name, atMs, action, args }, bytes, atMs: failedAtMs, error }: Failure): void {
    let { dropped } = this;
    this.#bytes += bytes;
    while (this.size >= MAX_FAILED_TIMERS || (this.size > 0 && this.#bytes > MAX_FAILED_BYTES)) {
      this.#bytes -= this.#calls.shift()!.failure.bytes;
      dropped++;
    }
    const failure = { name, atMs, failedAtMs, error, bytes, dropped };
    this.#calls.push({ action, args, failure });
  }

  discard(name: string): void {
    this.#calls = this.#calls.filter(({ failure }) => failure.name !== name);
    this.#bytes = bytesOf(this.#calls);
  }

  explain(): string[] {
    const { size, dropped } = this;
    if (size === 0) return [];
    const { action, failure } = this.#calls.at(-1)!;
    const names = this.#calls
      .slice(-MAX_EXPLAINED_NAMES)
      .map((call) => describeValue(call.failure.name));
    const loss = dropped > 0 ? `, and ${dropped} older ones were dropped at the limit` : "";
    return [
      `${size} ${size === 1 ? "timer has" : "timers have"} failed${loss}. The last error, in the action ` +
        `${describeValue(action)}, was: ${failure.error}. Use timers.rerun() or timers.discard(), or those commands of quorate-replicate, for ` +
        `${names.join(", ")}${size > names.length ? " and the others in timers.list()" : ""}`,
    ];
  }
}

function bytesOf(calls: readonly FailedCall[]): number {
  return calls.reduce((sum, { failure }) => sum + failure.bytes, 0);
}

/** Never throws, whatever an action has thrown. */
export function describeThrown(thrown: unknown): string {
  try {
    return String(thrown).slice(0, MAX_ERROR_CHARACTERS);
  } catch {
    return "a value that cannot be converted to a string";
  }
}
