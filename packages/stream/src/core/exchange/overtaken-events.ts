import type { Channel } from "../channels/channel.ts";
import type { Flow } from "../channels/flow.ts";

/** A record or watermark that a checkpoint stores because its barrier overtook it. */
export type StoredEvent =
  | { readonly value: unknown; readonly timestampMs: number }
  | { readonly watermarkMs: number };

/** Passes events on, or queues them while a gate makes way for a barrier. */
export class OvertakenEvents implements Omit<Channel<never>, "barrier"> {
  isQueueing = false;
  readonly #next: Channel<never>;
  readonly #queue: (StoredEvent | "idle" | "end")[];

  constructor(next: Channel<never>, restored: readonly StoredEvent[]) {
    this.#next = next;
    this.#queue = [...restored];
  }

  get isEmpty(): boolean {
    return this.#queue.length === 0;
  }

  /** The events to checkpoint. Sources repeat idleness and the end after a restore. */
  get stored(): readonly StoredEvent[] {
    return this.#queue.filter((event) => typeof event !== "string");
  }

  record(value: never, timestampMs: number): void {
    if (this.isQueueing) this.#queue.push({ value, timestampMs });
    else this.#next.record(value, timestampMs);
  }

  watermark(watermarkMs: number): void {
    if (this.isQueueing) this.#queue.push({ watermarkMs });
    else this.#next.watermark(watermarkMs);
  }

  idle(): void {
    if (this.isQueueing) this.#queue.push("idle");
    else this.#next.idle();
  }

  end(): void {
    if (this.isQueueing) this.#queue.push("end");
    else this.#next.end();
  }

  /** Passes queued events on until `flow` pauses. */
  flush(flow: Flow): void {
    let count = 0;
    for (const event of this.#queue) {
      if (flow.mustPause()) break;
      count++;
      if (typeof event === "string") this.#next[event]();
      else if ("watermarkMs" in event) this.#next.watermark(event.watermarkMs);
      else this.#next.record(event.value as never, event.timestampMs);
    }
    this.#queue.splice(0, count);
  }
}
