import type { Clock } from "@quorate/runtime";
import { emitFailure, emitWarning } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";

const POLL_INTERVAL_MS = 10;
/** The kinds of work that a report lists. */
const MAX_REPORTED = 10;

/** Returns the amount of each kind of work that the current step waits for, by its description. */
type WorkCounter = (isClosing: boolean) => Readonly<Record<string, number>>;

/**
 * The part of `stop()` in which a transport finishes the work that it has accepted. It has two
 * steps, which share one time limit:
 *
 * 1. It rejects the peers' new requests and streams, and waits for the accepted ones. Messages are
 *    still delivered, because a handler may be waiting for one.
 * 2. It asks the peers to stop sending messages, and waits for the message listeners and for this
 *    node's own calls.
 */
export class Drain {
  /** Whether the peers' new requests and streams are rejected. */
  hasStarted = false;
  /** Whether the second step has started. */
  isClosing = false;
  /** Counts handlers until they settle and their streams close, and listeners from before the drain. */
  runningHandlers = 0;
  /** Unfinished listeners that started during the drain. Only the second step waits for them. */
  runningListeners = 0;
  /** Describes the work that was unfinished at the time limit, if any. */
  report: string | undefined;
  readonly #nodeId: string;
  readonly #timeoutMs: number;
  readonly #clock: Clock;
  readonly #counters = new Set<WorkCounter>([
    (isClosing) => ({
      "handlers or accepted streams": this.runningHandlers,
      listeners: isClosing ? this.runningListeners : 0,
    }),
  ]);

  constructor(nodeId: string, timeoutMs: number, clock: Clock) {
    this.#nodeId = nodeId;
    this.#timeoutMs = timeoutMs;
    this.#clock = clock;
  }

  get isEnabled(): boolean {
    return this.#timeoutMs > 0;
  }

  /** Lets the drain wait for some work, until the returned function is called. */
  watch(counter: WorkCounter): () => void {
    if (this.isEnabled) this.#counters.add(counter);
    return () => void this.#counters.delete(counter);
  }

  /** Lets the drain wait for a listener that has returned a promise. */
  watchListener(result: unknown): void {
    if (!this.isEnabled || !(result instanceof Promise)) return;
    // A listener from before the drain may wait for a message, like a handler.
    const counter = this.hasStarted ? "runningListeners" : "runningHandlers";
    this[counter]++;
    void result
      .catch((error: unknown) => {
        const message = `a message listener of ${this.#nodeId} failed: ${messageOf(error)}`;
        emitFailure("QUORATE_LISTENER_FAILED", message, { node: this.#nodeId });
      })
      .finally(() => this[counter]--);
  }

  /** The reason to reject a peer's new call, if any. Handlers may still call their own node. */
  rejectionFor(peer: string): string | undefined {
    if (!this.hasStarted || peer === this.#nodeId) return undefined;
    return `${this.#nodeId} is stopping`;
  }

  /** Resolves when no work is left, or at the limit. */
  async run(): Promise<void> {
    this.hasStarted = true;
    const untilMs = this.#clock.now() + this.#timeoutMs;
    await Promise.resolve(); // A handler that has called `stop()` may be about to return.
    for (const isClosing of [false, true]) {
      this.isClosing = isClosing;
      while (this.#unfinished(isClosing).length > 0) {
        const waitMs = Math.min(POLL_INTERVAL_MS, untilMs - this.#clock.now());
        if (waitMs <= 0) return this.#reportCut(this.#unfinished(true));
        await new Promise<void>((resolve) => this.#clock.setTimer(waitMs, resolve));
      }
    }
  }

  #unfinished(isClosing: boolean): string[] {
    return [...this.#counters]
      .flatMap((counter) => Object.entries(counter(isClosing)))
      .filter(([, count]) => count > 0)
      .map(([what, count]) => `${what}: ${count}`);
  }

  #reportCut(work: readonly string[]): void {
    const listed = work.length > MAX_REPORTED ? [...work.slice(0, MAX_REPORTED), "and more"] : work;
    const cut = `stop() of ${this.#nodeId} cut unfinished work after ${this.#timeoutMs} ms`;
    this.report = `${cut} (${listed.join(", ")}); drainTimeoutMs can extend the wait`;
    emitWarning("QUORATE_DRAIN_INCOMPLETE", this.report, { node: this.#nodeId });
  }
}
