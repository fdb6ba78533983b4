import type { Clock, Timer } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { FRAME, FRAME_OVERHEAD_BYTES, type FrameKind, type Link } from "../session/frame.ts";
import type { Session } from "../session/session.ts";

interface Frame {
  readonly kind: FrameKind;
  readonly number: number;
  readonly id: number;
  readonly payload: Uint8Array;
  readonly arrivesAtMs: number;
}

/** The part of a clock that schedules deliveries. */
export type LinkClock = Pick<Clock, "now" | "setTimer">;

/** One direction of an in-memory connection. Frames arrive in order, each after its delay. */
export class MemoryLink implements Link {
  readonly #clock: LinkClock;
  readonly #delayMs: () => number;
  readonly #queue: Frame[] = [];
  #receiver: Session | undefined;
  #sender: Session | undefined;
  #queuedBytes = 0;
  #lastArrivesAtMs = 0;
  #timer: Timer | undefined;

  constructor(clock: LinkClock, delayMs: () => number) {
    this.#clock = clock;
    this.#delayMs = delayMs;
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  get queuedMessages(): number {
    return this.#queue.filter(({ kind }) => kind === FRAME.MESSAGE).length;
  }

  connect(sender: Session, receiver: Session): void {
    this.#sender = sender;
    this.#receiver = receiver;
  }

  push(kind: FrameKind, number: number, id: number, payload: Uint8Array): void {
    if (!this.#receiver) return;
    const arrivesAtMs = Math.max(this.#lastArrivesAtMs, this.#clock.now() + this.#delayMs());
    this.#lastArrivesAtMs = arrivesAtMs;
    this.#queuedBytes += payload.length + FRAME_OVERHEAD_BYTES;
    this.#queue.push({ kind, number, id, payload: new Uint8Array(payload), arrivesAtMs });
    if (this.#queue.length === 1) this.#arm(arrivesAtMs);
  }

  /** Immediately delivers the frames that are due within `timeoutMs`. */
  flush(timeoutMs: number): void {
    this.#deliverUntil(this.#clock.now() + timeoutMs);
  }

  /** Drops the frames in flight and all later ones. */
  cut(): void {
    this.#timer?.cancel();
    this.#queue.length = 0;
    this.#receiver = undefined;
    this.#sender = undefined;
  }

  #arm(arrivesAtMs: number): void {
    const delayMs = Math.max(0, arrivesAtMs - this.#clock.now());
    this.#timer = this.#clock.setTimer(delayMs, () => {
      outsideTraces(() => this.#deliverUntil(this.#clock.now()));
      this.#sender?.drained();
    });
  }

  #deliverUntil(untilMs: number): void {
    const later = this.#queue.findIndex((frame) => frame.arrivesAtMs > untilMs);
    for (const frame of this.#queue.splice(0, later < 0 ? this.#queue.length : later)) {
      this.#queuedBytes -= frame.payload.length + FRAME_OVERHEAD_BYTES;
      this.#receiver?.receive(frame.kind, frame.number, frame.id, frame.payload);
    }
    // A listener may have pushed a frame and armed a timer. One timer serves all remaining frames.
    this.#timer?.cancel();
    if (this.#queue[0]) this.#arm(this.#queue[0].arrivesAtMs);
  }
}
