import type { Channel } from "../channels/channel.ts";

/** Base class of stateless operators. Forwards control events unchanged. */
export abstract class Operator<In, Out> implements Channel<In> {
  protected readonly next: Channel<Out>;

  constructor(next: Channel<Out>) {
    this.next = next;
  }

  abstract record(value: In, timestampMs: number): void;

  watermark(ms: number): void {
    this.next.watermark(ms);
  }

  idle(): void {
    this.next.idle();
  }

  barrier(checkpointId: number): void {
    this.next.barrier(checkpointId);
  }

  end(): void {
    this.next.end();
  }
}
