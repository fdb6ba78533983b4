/**
 * Holds the writes that wait for a leader, so that the rate of retries does not grow with their
 * number. Otherwise a backlog takes the CPU time that the nodes need to recover.
 */
import type { Backoff, Clock, Timer } from "@quorate/runtime";
import { TransportError } from "@quorate/transport";
import type { Reply } from "../protocol/protocol.ts";
import type { Attempts, Deadline } from "./attempts.ts";

/** Whether any other write to the same node would have failed in the same way. */
export function isOutage(last: Reply | Error): boolean {
  if (last instanceof TransportError) {
    return last.code === "unreachable" || last.code === "no-handler";
  }
  if (last instanceof Error || last.kind !== "rejected") return false;
  return last.reason === "not-leader" || last.reason === "stopped";
}

/** One write per node retries after its own delay. The rest, at most `maxInflight`, take turns. */
export class OutageQueue {
  readonly #attempts: Attempts;
  readonly #clock: Clock;
  readonly #maxDelayMs: number;
  /** The functions that resume the queued writes, oldest first. */
  readonly #queued = new Set<() => void>();
  #backingOff = 0;
  #failedAtMs = 0;
  #turn: Timer | undefined;

  constructor(attempts: Attempts, clock: Clock, maxDelayMs: number) {
    this.#maxDelayMs = maxDelayMs;
    this.#attempts = attempts;
    this.#clock = clock;
  }

  /** Calls `retry` when the write should make its next attempt, or has reached its deadline. */
  add(backoff: Backoff, deadline: Deadline, retry: () => void): void {
    this.#failedAtMs = this.#clock.now();
    if (this.#backingOff >= this.#attempts.maxRedirects) return this.#enqueue(deadline, retry);
    this.#backingOff++;
    void this.#attempts.wait(backoff.next(), deadline).then(() => {
      this.#backingOff--;
      retry();
    });
  }

  /** Resumes all queued writes. */
  release(): void {
    for (const resume of this.#queued) resume();
  }

  #enqueue(deadline: Deadline, retry: () => void): void {
    let resolve: () => void;
    const resumed = new Promise<void>((each) => (resolve = each));
    const resume = (): void => {
      if (this.#queued.delete(resume) && this.#queued.size === 0) this.#turn?.cancel();
      resolve();
    };
    if (this.#queued.add(resume).size === 1) this.#scheduleTurn(this.#attempts.backoff());
    void this.#attempts.wait(Infinity, deadline, resumed).then(() => {
      resume();
      retry();
    });
  }

  #scheduleTurn(backoff: Backoff): void {
    this.#turn = this.#clock.setTimer(backoff.next(), () => {
      // Attempts are no longer rejected. A leader may be slow to commit, so do not wait for that.
      if (this.#clock.now() - this.#failedAtMs > this.#maxDelayMs) return this.release();
      const [oldest] = this.#queued;
      this.#scheduleTurn(backoff);
      oldest?.();
    });
  }
}
