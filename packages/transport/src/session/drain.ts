import { type Clock, emitWarning } from "@quorate/runtime";

const POLL_INTERVAL_MS = 10;
/** The kinds of work that a report lists. */
const MAX_REPORTED = 10;

/** Returns the amount of each kind of unfinished work, by its description. */
type WorkCounter = () => Readonly<Record<string, number>>;

/** The first phase of `stop()`, in which a transport finishes the work that it has accepted. */
export class Drain {
  /** Whether the peers' new requests and streams are rejected. */
  hasStarted = false;
  /** Counts request handlers until they settle, and stream handlers until their streams close too. */
  runningHandlers = 0;
  /** Describes the work that the limit has cut, if any. */
  report: string | undefined;
  readonly #nodeId: string;
  readonly #timeoutMs: number;
  readonly #clock: Clock;
  readonly #counters = new Set<WorkCounter>([() => ({ handlers: this.runningHandlers })]);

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
    for (let work = this.#unfinished(); work.length > 0; work = this.#unfinished()) {
      const waitMs = Math.min(POLL_INTERVAL_MS, untilMs - this.#clock.now());
      if (waitMs <= 0) return this.#reportCut(work);
      await new Promise<void>((resolve) => this.#clock.setTimer(waitMs, resolve));
    }
  }

  #unfinished(): string[] {
    const work: string[] = [];
    for (const counter of this.#counters) {
      for (const [what, count] of Object.entries(counter())) {
        if (count === 0) continue;
        if (work.length === MAX_REPORTED) return [...work, "and more"];
        work.push(`${what}: ${count}`);
      }
    }
    return work;
  }

  #reportCut(work: readonly string[]): void {
    const cut = `stop() of ${this.#nodeId} cut unfinished work after ${this.#timeoutMs} ms`;
    this.report = `${cut} (${work.join(", ")}); drainTimeoutMs can extend the wait`;
    emitWarning("QUORATE_DRAIN_INCOMPLETE", this.report, { node: this.#nodeId });
  }
}
