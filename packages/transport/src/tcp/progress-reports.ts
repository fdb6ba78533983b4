import type { Socket } from "node:net";
import type { Clock } from "@quorate/runtime";
import { FRAME } from "../session/frame.ts";
import { SLICE_MS } from "../session/slice.ts";
import { DEFAULT_FLUSH_TIMEOUT_MS } from "../session/session-transport.ts";
import { PROGRESS_INTERVAL_MS } from "./greeting.ts";

/** After this long without reading, the kernels may hold the backlog of a sender that has exited. */
const GAP_MS = 3 * SLICE_MS;
/** If listeners block for this long, a stopping sender may take that for silence, and exit. */
const LONG_SLICE_MS = DEFAULT_FLUSH_TIMEOUT_MS - SLICE_MS;
/** With a smaller backlog, the last read has emptied the kernel's buffer. */
const MIN_BACKLOG_BYTES = 8 * 1_024;

/**
 * Decides when a connection that receives without sending reports its progress. The peer needs
 * these reports because its own pings wait behind its data.
 *
 * A report can also destroy data. If the sender has exited, its kernel responds with a TCP reset,
 * and both kernels discard the backlog that they still hold. A sender may have exited during a gap
 * in this node's reading, so after a gap the connection first reads ahead (`mustCatchUp`).
 */
export class ProgressReports {
  /** Whether the peer wants a report every `PROGRESS_INTERVAL_MS`. */
  areWanted: boolean;
  readonly #clock: Clock;
  readonly #keepAliveMs: number;
  /** The time of the last report, or of the first input after any other write to the socket. */
  #unansweredSinceMs = 0;
  /** The number of writes at that time. Any write shows the peer that this node is alive. */
  #writesAtLastInput = -1;
  /** When a chunk last arrived, or frames were last handled. Gaps are measured from here. */
  #readAtMs: number;
  /** The time of the last call of `isDue`. */
  #checkedAtMs: number;
  /** When a chunk last arrived after a gap, with no earlier chunk waiting. */
  #resumedAtMs = -Infinity;
  /**
   * `#resumedAtMs` at the last check between two frames. A gap within a frame thus starts no new
   * burst, and does not postpone the report.
   */
  #burstStartMs = -Infinity;
  /** Whether there was a gap or a long slice since the last call of `mustCatchUp`. */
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

  /**
   * Whether to send a report now. One is due after `keepAliveMs` of input without a write. If the
   * peer wants reports or is sending a request, one is due after `PROGRESS_INTERVAL_MS`, provided
   * that the burst of input has lasted that long too, so that occasional messages cause none.
   *
   * Call it before frames are handled.
   *
   * @param writes The number of writes to the socket so far.
   * @param incompleteKind The kind of the frame that has arrived in part, if any.
   */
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

  /**
   * Whether a due report must wait, because the kernels may hold more messages of a sender that has
   * exited. It is true at most once after each gap, so that a live sender still gets its report.
   */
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
