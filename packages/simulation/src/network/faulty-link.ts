import { crc32 } from "node:zlib";
import type { Clock, Timer } from "@quorate/runtime";
import { FRAME, type FrameKind, type Link, type Session } from "@quorate/transport/session";
import type { Direction } from "./direction.ts";

interface Frame {
  readonly kind: FrameKind;
  readonly number: number;
  readonly id: number;
  readonly payload: Uint8Array;
  readonly checksum: number;
  readonly arrivesAtMs: number;
}

/** One endpoint of a link. */
export interface Endpoint {
  readonly session: Session;
  /** Runs a callback in this endpoint's process. See `Incarnation.enter`. */
  readonly enter: (callback: () => void) => void;
}

/** Bytes charged per frame on top of its payload, so that empty frames also fill the queue. */
const FRAME_OVERHEAD_BYTES = 12;
/** On a slow link, a frame arrives in parts of at least a TLS record, and at least this far apart. */
const PART_BYTES = 16 * 1_024;
const MIN_PART_MS = 50;

/**
 * One direction of one connection. One-way messages can be lost, duplicated or reordered. Request
 * and stream frames arrive in order and exactly once, unless the connection breaks.
 */
export class FaultyLink implements Link {
  readonly #clock: Clock;
  readonly #direction: Direction;
  readonly #queue: Frame[] = [];
  readonly #outOfOrderTimers = new Set<Timer>();
  #sender: Endpoint | undefined;
  #receiver: Endpoint | undefined;
  #queuedBytes = 0;
  #lastArrivesAtMs = 0;
  #timer: Timer | undefined;

  constructor(clock: Clock, direction: Direction) {
    this.#clock = clock;
    this.#direction = direction;
    direction.onChange = () => this.#scheduleDelivery();
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  get pacesStreams(): boolean {
    return this.#direction.options.bytesPerSecond < Infinity;
  }

  /** The scheduled arrival time of the last queued frame. */
  get emptyAtMs(): number {
    return this.#lastArrivesAtMs;
  }

  connect(sender: Endpoint, receiver: Endpoint): void {
    this.#sender = sender;
    this.#receiver = receiver;
  }

  push(kind: FrameKind, number: number, id: number, payload: Uint8Array): void {
    const receiver = this.#receiver;
    if (!receiver) return;
    // NAME frames define protocol numbers. They bypass the faults so that no message overtakes one.
    if (kind === FRAME.NAME) return receiver.session.receive(kind, number, id, payload);
    const { from, to, trace } = this.#direction;
    const checksum = crc32(payload);
    trace.record(from, SENT[kind] ?? "send", to, payload.length, checksum);
    const arrivesAtMs = this.#direction.arrivalMs(this.#clock.now(), payload.length);
    const frame = { kind, number, id, payload: new Uint8Array(payload), checksum, arrivesAtMs };
    if (kind === FRAME.MESSAGE) this.#pushMessage(frame);
    else this.#pushReliable(frame);
  }

  /** Drops all frames in flight. */
  cut(): void {
    this.#timer?.cancel();
    for (const timer of this.#outOfOrderTimers) timer.cancel();
    this.#outOfOrderTimers.clear();
    this.#queue.length = 0;
    this.#receiver = undefined;
    this.#sender = undefined;
  }

  /** Detaches a sender that has died. Frames it already sent still arrive. */
  orphan(): void {
    this.#sender = undefined;
  }

  #pushMessage(frame: Frame): void {
    const { options, trace } = this.#direction;
    if (this.#direction.happens(options.lossProbability)) return this.#recordLoss("message lost");
    if (this.#direction.happens(options.duplicationProbability)) {
      trace.count("message duplicated");
      this.#deliverOutOfOrder(frame);
    }
    if (this.#direction.happens(options.reorderProbability)) {
      trace.count("message reordered");
      this.#deliverOutOfOrder(frame);
    } else {
      this.#enqueue(frame);
    }
  }

  #pushReliable(frame: Frame): void {
    const { options, trace } = this.#direction;
    if (!this.#direction.happens(options.lossProbability)) return this.#enqueue(frame);
    trace.count("frame retransmitted");
    this.#enqueue({ ...frame, arrivesAtMs: frame.arrivesAtMs + options.retransmitMs });
  }

  #enqueue(frame: Frame): void {
    this.#lastArrivesAtMs = Math.max(this.#lastArrivesAtMs, frame.arrivesAtMs);
    this.#queuedBytes += frame.payload.length + FRAME_OVERHEAD_BYTES;
    this.#queue.push({ ...frame, arrivesAtMs: this.#lastArrivesAtMs });
    if (this.#queue.length === 1) this.#scheduleDelivery();
  }

  /** Delivers a frame late, outside the ordered queue. */
  #deliverOutOfOrder(frame: Frame): void {
    const { random, options } = this.#direction;
    const atMs = frame.arrivesAtMs + random.next() * options.reorderWindowMs;
    const timer = this.#clock.setTimer(Math.max(0, atMs - this.#clock.now()), () => {
      this.#outOfOrderTimers.delete(timer);
      const receiver = this.#receiver;
      if (this.#direction.blocked) this.#recordLoss("message lost in a partition");
      else receiver?.enter(() => this.#receive(frame));
    });
    this.#outOfOrderTimers.add(timer);
  }

  #scheduleDelivery(): void {
    this.#timer?.cancel();
    const [next] = this.#queue;
    const { blocked, cloggedUntilMs } = this.#direction;
    if (!next || (blocked && this.#queue.every(({ kind }) => kind !== FRAME.MESSAGE))) return;
    const atMs = Math.max(next.arrivesAtMs, cloggedUntilMs);
    if (this.#schedulePart(next)) return;
    this.#timer = this.#clock.setTimer(Math.max(0, atMs - this.#clock.now()), () => {
      if (this.#direction.blocked) this.#dropMessages();
      else this.#receiver?.enter(() => this.#deliver());
    });
  }

  /** Schedules the next part of a frame. Returns false if only the last one is left. */
  #schedulePart({ payload, arrivesAtMs }: Frame): boolean {
    const direction = this.#direction;
    if (direction.blocked || payload.length <= PART_BYTES) return false;
    const nowMs = this.#clock.now();
    const startMs = arrivesAtMs - direction.transferMs(payload.length);
    const partMs = Math.max(MIN_PART_MS, direction.transferMs(PART_BYTES));
    const atMs = Math.max(nowMs, startMs, direction.cloggedUntilMs) + partMs;
    if (atMs >= arrivesAtMs) return false;
    this.#timer = this.#clock.setTimer(atMs - nowMs, () => {
      this.#scheduleDelivery();
      this.#receiver?.enter(() => this.#receiver?.session.receivedPart());
    });
    return true;
  }

  /** During a partition, drops the messages that are due. Other frames wait until it ends. */
  #dropMessages(): void {
    const nowMs = this.#clock.now();
    const queue = this.#queue;
    let held = 0;
    let lost = 0;
    // The queue is sorted by arrival time. Frames that are held back move to its front.
    for (const frame of queue) {
      if (frame.arrivesAtMs > nowMs) break;
      if (frame.kind === FRAME.MESSAGE) {
        this.#releaseBytes(frame);
        lost++;
      } else {
        queue[held++] = frame;
      }
    }
    queue.splice(held, lost);
    if (lost > 0) this.#recordLoss("message lost in a partition", lost);
    const later = queue.find(({ kind }) => kind === FRAME.MESSAGE);
    if (later)
      this.#timer = this.#clock.setTimer(later.arrivesAtMs - nowMs, () => this.#scheduleDelivery());
  }

  #deliver(): void {
    const nowMs = this.#clock.now();
    for (let next = this.#queue[0]; next; next = this.#queue[0]) {
      if (next.arrivesAtMs > nowMs || this.#direction.blocked || !this.#receiver) break;
      this.#queue.shift();
      this.#releaseBytes(next);
      this.#receive(next);
    }
    this.#scheduleDelivery();
    const sender = this.#sender;
    sender?.enter(() => this.#sender && sender.session.drained());
  }

  #receive({ kind, number, id, payload, checksum }: Frame): void {
    if (!this.#receiver) return;
    const { from, to, trace } = this.#direction;
    trace.record(to, RECEIVED[kind] ?? "receive", from, payload.length, checksum);
    this.#receiver.session.receive(kind, number, id, payload);
  }

  #releaseBytes({ payload }: Frame): void {
    this.#queuedBytes -= payload.length + FRAME_OVERHEAD_BYTES;
  }

  #recordLoss(counter: string, count: number = 1): void {
    const { from, to, trace } = this.#direction;
    trace.record(from, "lost", to, count);
    trace.count(counter, count);
  }
}

/** Trace event kinds by frame kind. */
const SENT: Partial<Record<FrameKind, string>> = {
  [FRAME.MESSAGE]: "send",
  [FRAME.REQUEST]: "send request",
  [FRAME.RESPONSE]: "send response",
  [FRAME.FAILURE]: "send failure",
  [FRAME.DATA]: "send data",
};
const RECEIVED: Partial<Record<FrameKind, string>> = {
  [FRAME.MESSAGE]: "receive",
  [FRAME.REQUEST]: "receive request",
  [FRAME.RESPONSE]: "receive response",
  [FRAME.FAILURE]: "receive failure",
  [FRAME.DATA]: "receive data",
};
