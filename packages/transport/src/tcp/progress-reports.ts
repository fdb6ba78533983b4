import type { Socket } from "node:net";
import type { Clock } from "@quorate/runtime";
import { FRAME } from "../session/frame.ts";
import { SLICE_MS } from "../session/slice.ts";
import { DEFAULT_FLUSH_TIMEOUT_MS } from "../session/session-transport.ts";
import { PROGRESS_INTERVAL_MS } from "./greeting.ts";

/** After this long without reading, the kernels may hold the backlog of a sender that has exited. */
const GAP_MS = 3 * SLICE_MS;
/** A stopping sender may take a slice of this length for silence, and exit. */
const LONG_SLICE_MS = DEFAULT_FLUSH_TIMEOUT_MS - SLICE_MS;
/** With a smaller backlog, the last read has emptied the kernel's buffer. */
const MIN_BACKLOG_BYTES = 8 * 1_024;

/**
 * Decides when a connection that receives without sending reports its progress. The peer needs
 * these reports because its own pings wait behind its data. But a report to a sender that has exited
 * makes the kernels discard what they still hold, so the connection may have to read that first.
 */
export class ProgressReports {
  /** Whether the peer wants a report every `PROGRESS_INTERVAL_MS`. */
  areWanted: boolean;
  readonly #clock: Clock;
  readonly #keepAliveMs: number;
  /** The time of the first input since the last write, and the number of writes by then. */
  #unansweredSinceMs = 0;
  #writesAtLastInput = -1;
  #readAtMs: number;
  #checkedAtMs: number;
  /** When input last started again after a gap. */
  #resumedAtMs = -Infinity;
  #burstStartMs = -Infinity;
  #hadGap = false;

  constructor(clock: Clock, keepAliveMs: number, areWanted: boolean) {
    this.#clock = clock;
    this.#keepAliveMs = keepAliveMs;
    this.areWanted = areWanted;
    this.#readAtMs = this.#checkedAtMs = clock.now();
  }

  /** Call it when a chunk arrives. `isBehind` is true if earlier ones are still waiting. */
  read(isBehind: boolean): void {
    const nowMs = this.#clock.now();
    if (nowMs - this.#readAtMs >= GAP_MS) {
      this.#hadGap = true;
      if (!isBehind) this.#resumedAtMs = nowMs;
    }
    this.#readAtMs = nowMs;
  }

  /** Call it after frames were handled, so that the time of listeners is not a gap. */
  handled(): void {
    this.#readAtMs = this.#clock.now();
  }

  /** Call it before frames are handled, with the number of writes to the socket so far. */
  isDue(writes: number, incompleteKind: number | undefined): boolean {
    const nowMs = this.#clock.now();
    if (nowMs - this.#checkedAtMs >= LONG_SLICE_MS) this.#hadGap = true;
    this.#checkedAtMs = nowMs;
    if (writes !== this.#writesAtLastInput) this.#unansweredSinceMs = nowMs;
    this.#writesAtLastInput = writes;
    if (incompleteKind === undefined) this.#burstStartMs = this.#resumedAtMs;
    const silentMs = nowMs - this.#unansweredSinceMs;
    if (silentMs >= this.#keepAliveMs) return true;
    const isAwaited = this.areWanted || incompleteKind === FRAME.REQUEST;
    return isAwaited && Math.min(silentMs, nowMs - this.#burstStartMs) >= PROGRESS_INTERVAL_MS;
  }

  /** Whether a report within a backlog of messages must wait. True only once after each gap. */
  mustCatchUp(socket: Socket, chunk: Uint8Array, isBehind: boolean): boolean {
    const hadGap = this.#hadGap;
    this.#hadGap = false;
    return hadGap && (chunk.length >= MIN_BACKLOG_BYTES || isBehind) && socket.readable;
  }

  /** Call it after a report was written. */
  sent(writes: number): void {
    this.#writesAtLastInput = writes;
    this.#unansweredSinceMs = this.#clock.now();
  }
}
