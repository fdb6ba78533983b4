import type { Clock, Timer } from "@quorate/runtime";
import { MAX_KEEP_ALIVES } from "../../protocol/protocol.ts";
import { type Attempts, Abandoned } from "../attempts.ts";
import type { ClientLease } from "./client-lease.ts";
import { KeepAliveTask, settle } from "./keep-alive-task.ts";

/** A lease is renewed after a third of its TTL, so it survives two failed renewals. */
const RENEWALS_PER_TTL = 3;
/** A lease that is due within a sixth of its TTL is renewed early, so that renewals are batched. */
const SLACK_DIVISOR = 6;
/** Delay after a failed renewal. */
const RETRY_MS = 100;

/** Renews a client's leases automatically, in batches. */
export class KeepAliver {
  readonly #attempts: Attempts;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #leases = new Set<ClientLease>();
  #timer: Timer | undefined;
  #timerAtMs = Infinity;
  #renewing: Promise<void> | undefined;
  #isStopped = false;

  constructor(attempts: Attempts, clock: Clock, timeoutMs: number) {
    this.#attempts = attempts;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  add(lease: ClientLease): void {
    if (this.#isStopped) return;
    this.#leases.add(lease);
    this.#wakeAt(dueAtMs(lease));
  }

  delete(lease: ClientLease): void {
    this.#leases.delete(lease);
    if (this.#leases.size === 0) this.#cancelTimer();
  }

  /** Resolves when no renewal is in flight. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#leases.clear();
    this.#cancelTimer();
    await this.#renewing;
  }

  #cancelTimer(): void {
    this.#timer?.cancel();
    this.#timerAtMs = Infinity;
  }

  #wakeAt(atMs: number): void {
    if (this.#renewing || atMs >= this.#timerAtMs) return;
    this.#timer?.cancel();
    this.#timerAtMs = atMs;
    const waitMs = Math.max(0, atMs - this.#clock.now());
    this.#timer = this.#clock.setTimer(waitMs, () => {
      this.#timerAtMs = Infinity;
      // The lease for which the timer was set may have been deleted since.
      if (this.#due().length === 0) this.#wakeForNext(0);
      else this.#renewing = this.#renew();
    });
  }

  async #renew(): Promise<void> {
    const shortestMs = Math.min(...this.#due().map(({ ttlSeconds }) => ttlSeconds * 1_000));
    // A short attempt timeout leaves time to try other nodes before the lease expires.
    const options = { maxAttemptMs: shortestMs / SLACK_DIVISOR, retriesExpired: false };
    const task = new KeepAliveTask(() => this.#due(), this.#clock, options);
    const atMs = this.#clock.now() + this.#timeoutMs;
    const result = await this.#attempts.run(task, { atMs, signal: undefined });
    const hasFailed = result instanceof Abandoned;
    if (!hasFailed) settle(result);
    this.#renewing = undefined;
    this.#wakeForNext(hasFailed ? this.#clock.now() + RETRY_MS : 0);
  }

  #wakeForNext(notBeforeMs: number): void {
    if (this.#isStopped) return;
    let nextMs = Infinity;
    for (const lease of this.#leases) nextMs = Math.min(nextMs, dueAtMs(lease));
    if (nextMs < Infinity) this.#wakeAt(Math.max(nextMs, notBeforeMs));
  }

  #due(): ClientLease[] {
    const nowMs = this.#clock.now();
    const due: ClientLease[] = [];
    for (const lease of this.#leases) {
      if (due.length >= MAX_KEEP_ALIVES) break;
      const slackMs = (lease.ttlSeconds * 1_000) / SLACK_DIVISOR;
      if (dueAtMs(lease) - slackMs <= nowMs) due.push(lease);
    }
    return due;
  }
}

function dueAtMs({ renewedAtMs, ttlSeconds }: ClientLease): number {
  return renewedAtMs + (ttlSeconds * 1_000) / RENEWALS_PER_TTL;
}
