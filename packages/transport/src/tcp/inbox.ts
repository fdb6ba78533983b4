import type { Socket } from "node:net";
import type { Clock, Timer } from "@quorate/runtime";
import { SLICE_MS } from "../session/incoming-requests.ts";
import { DEFAULT_FLUSH_TIMEOUT_MS } from "../session/session-transport.ts";
import type { AcceptPriority } from "./accept-priority.ts";
import type { Platform } from "./platform.ts";

/** After this long without reading, the kernels may hold the backlog of a sender that has exited. */
const GAP_MS = 3 * SLICE_MS;
/** With a smaller backlog, the last read has emptied the kernel's buffer. */
const MIN_BACKLOG_BYTES = 8 * 1_024;

/** The state that all inboxes of one transport share. */
export interface InboxContext {
  readonly clock: Clock;
  readonly platform: Platform;
  readonly acceptPriority: AcceptPriority;
  /** The size of all waiting chunks, and the number of inboxes that wait for a slice. */
  readonly readAhead: { bytes: number; inboxes: number };
}

/** Handles the frames of a chunk until `untilMs`. Returns the rest, if any. */
type ChunkListener = (chunk: Uint8Array, untilMs: number) => Uint8Array | undefined;

/**
 * Passes on a socket's chunks, normally at once. While listeners are slow, it reads ahead: the sender
 * may exit, and any frame sent to it then makes the kernels discard what they still hold.
 */
export class Inbox {
  /** When input last started again after a gap. */
  resumedAtMs: number = -Infinity;
  readonly #socket: Socket;
  readonly #context: InboxContext;
  readonly #onChunk: ChunkListener;
  readonly #maxBytes: number;
  readonly #chunks: Uint8Array[] = [];
  readonly #onEmpty: (() => void)[] = [];
  /** The time that listeners have taken since this inbox last yielded. */
  #busyMs = 0;
  #readAtMs: number;
  #wait: Timer | undefined;
  #hadGap = false;
  #isCatchingUp = false;

  constructor(socket: Socket, context: InboxContext, onChunk: ChunkListener) {
    this.#socket = socket;
    this.#context = context;
    this.#onChunk = onChunk;
    this.#maxBytes = context.platform.maxReadAheadBytes;
    this.#readAtMs = context.clock.now();
    socket.on("data", (chunk: Buffer) => this.add(chunk));
    socket.on("close", () => {
      this.#wait?.cancel();
      if (this.#wait) this.#runSlice();
    });
  }

  get isEmpty(): boolean {
    return this.#chunks.length === 0;
  }

  /**
   * For the listener to call before it writes. If the kernels may hold more of a sender that has
   * exited, returns true. The listener then returns its chunk, and gets it again after some reading.
   */
  mustCatchUp(chunk: Uint8Array): boolean {
    const hasBacklog = chunk.length >= MIN_BACKLOG_BYTES || !this.isEmpty;
    this.#isCatchingUp = this.#hadGap && hasBacklog && this.#socket.readable;
    this.#hadGap = false;
    return this.#isCatchingUp;
  }

  /** Calls `then` after the chunks that have arrived. */
  afterChunks(then: () => void): void {
    if (this.isEmpty) then();
    else this.#onEmpty.push(then);
  }

  add(chunk: Uint8Array): void {
    const { acceptPriority, clock, readAhead } = this.#context;
    const nowMs = clock.now();
    if (nowMs - this.#readAtMs >= GAP_MS) {
      this.#hadGap = true;
      if (this.isEmpty) this.resumedAtMs = nowMs;
    }
    this.#readAtMs = nowMs;
    const mustWait = !this.isEmpty || this.#leftMs <= 0 || acceptPriority.isActive;
    const rest = mustWait ? chunk : this.#pass(chunk);
    if (!rest) return;
    if (this.#chunks.push(rest) === 1) this.#scheduleSlice();
    readAhead.bytes += rest.length;
    if (readAhead.bytes >= this.#maxBytes) this.#socket.pause();
  }

  /** The inboxes with a backlog share one slice. */
  get #leftMs(): number {
    return SLICE_MS / (1 + this.#context.readAhead.inboxes) - this.#busyMs;
  }

  #pass(chunk: Uint8Array): Uint8Array | undefined {
    const { clock } = this.#context;
    const startMs = clock.now();
    const rest = this.#onChunk(chunk, startMs + this.#leftMs);
    this.#readAtMs = clock.now();
    this.#busyMs += this.#readAtMs - startMs;
    if (this.#busyMs >= DEFAULT_FLUSH_TIMEOUT_MS) this.#hadGap = true;
    return rest;
  }

  #scheduleSlice(): void {
    const { acceptPriority, platform, readAhead } = this.#context;
    readAhead.inboxes++;
    if (!this.#isCatchingUp) acceptPriority.later(() => this.#runSlice());
    else this.#wait = platform.clock.setTimer(SLICE_MS, () => this.#runSlice());
  }

  #runSlice(): void {
    const { readAhead } = this.#context;
    readAhead.inboxes--;
    this.#wait = undefined;
    this.#isCatchingUp = false;
    for (this.#busyMs = 0; !this.isEmpty && this.#leftMs > 0 && !this.#isCatchingUp;) {
      const chunk = this.#chunks.shift()!;
      readAhead.bytes -= chunk.length;
      const rest = this.#pass(chunk);
      if (!rest) continue;
      this.#chunks.unshift(rest);
      readAhead.bytes += rest.length;
    }
    if (this.isEmpty || readAhead.bytes < this.#maxBytes) this.#socket.resume();
    if (this.isEmpty) for (const then of this.#onEmpty.splice(0)) then();
    else this.#scheduleSlice();
  }
}
