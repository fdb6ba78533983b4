import type { Clock, Timer } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { EMPTY_REPLY, FRAME, type FrameKind, type Link, NO_BYTES } from "../session/frame.ts";

/** A receipt is requested after a pause of this length. Heartbeats are more frequent. */
const PAUSE_MS = 200;

/** Whether no caller waits for a frame, on either side, so that its loss could go unnoticed. */
function isOneWay(kind: number, number: number): boolean {
  return (
    kind === FRAME.MESSAGE || kind === FRAME.DATA || (kind === FRAME.END && number !== EMPTY_REPLY)
  );
}

/** The ID of a receipt starts with the bits `10`, and ends with the low 30 bits of a count. */
const idOf = (count: number): number => 0x8000_0000 + (count & 0x3fff_ffff);
export const isReceiptId = (id: number): boolean => id >>> 30 === 0b10;

/**
 * Knows whether the peer has handled all one-way frames of a connection. Both sides count them, and
 * a receipt is a `PONG` with that count as its ID. A node sends one before a response, as its
 * progress report, and when it closes. A `PING` with the sender's count requests one.
 */
export class Receipts {
  /** Whether a response or a one-way frame was ever sent, and so may still be in transit. */
  hasSentData = false;
  readonly #link: Link;
  readonly #clock: Clock;
  /** The number of one-way frames sent. All are confirmed when `#confirmedId` is its ID. */
  #sent = 0;
  #sentAtLastRequest = 0;
  #confirmedId = idOf(0);
  /** The number of the peer's one-way frames that were passed to their listeners. */
  #handled = 0;
  /** The value of `#handled` in the last receipt sent. */
  #reported = 0;
  #isRequested = false;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(link: Link, clock: Clock) {
    this.#link = link;
    this.#clock = clock;
  }

  /**
   * Whether the peer has yet to confirm a one-way frame, which may be lost if the connection ends.
   */
  get isInDoubt(): boolean {
    return this.#confirmedId !== idOf(this.#sent);
  }

  /** Call it before a frame is queued. */
  sending(kind: FrameKind, number: number): void {
    if (kind === FRAME.RESPONSE) {
      this.hasSentData = true;
      this.sendIfNew();
    } else if (isOneWay(kind, number)) {
      this.hasSentData = true;
      this.#sent++;
      if (!this.#timer && !this.#isStopped) outsideTraces(() => this.#requestAfterPause());
    } else if (kind === FRAME.END) {
      this.hasSentData = true;
    }
  }

  /** Call it before a frame is passed to its listener. */
  handling(kind: number, number: number): void {
    if (!isOneWay(kind, number)) return;
    this.#handled++;
    // The sender will ask again. It may also have exited, and a reply would discard its backlog.
    this.#isRequested = false;
  }

  receive(id: number): void {
    this.#confirmedId = id;
  }

  requested(): void {
    this.#isRequested = true;
  }

  send(): void {
    this.#reported = this.#handled;
    this.#link.push(FRAME.PONG, 0, idOf(this.#handled), NO_BYTES);
  }

  sendIfNew(): void {
    if (this.#reported !== this.#handled) this.send();
  }

  /** Call it when all input has been handled. */
  sendIfRequested(): void {
    if (this.#isRequested) this.sendIfNew();
  }

  /**
   * Requests a receipt, unless all frames are confirmed or the last request already covers them.
   */
  request(): void {
    if (!this.isInDoubt || this.#sentAtLastRequest === this.#sent) return;
    this.#sentAtLastRequest = this.#sent;
    this.#link.push(FRAME.PING, 0, idOf(this.#sent), NO_BYTES);
  }

  stopRequesting(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #requestAfterPause(): void {
    const sent = this.#sent;
    this.#timer = this.#clock.setTimer(PAUSE_MS, () => {
      this.#timer = undefined;
      if (this.#sent === sent) this.request();
      else this.#requestAfterPause();
    });
  }
}
