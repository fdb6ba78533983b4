import type { Socket } from "node:net";
import type { Clock, Timer } from "@quorate/runtime";
import { SLICE_MS } from "../session/incoming-requests.ts";
import type { AcceptPriority } from "./accept-priority.ts";
import type { Platform } from "./platform.ts";

/** The state that all inboxes of one transport share. */
export interface InboxContext {
  readonly clock: Clock;
  readonly platform: Platform;
  readonly acceptPriority: AcceptPriority;
  /** The size of all waiting chunks, and the number of inboxes that wait for a slice. */
  readonly readAhead: { bytes: number; inboxes: number };
}

/**
 * Handles the frames of a chunk until `untilMs`, and returns the rest, if any. If it returns the
 * chunk itself, the inbox only reads for the time of a slice, and then passes the chunk again.
 */
type ChunkListener = (chunk: Uint8Array, untilMs: number) => Uint8Array | undefined;

/**
 * Passes on a socket's chunks, normally at once. While listeners are slow, it reads ahead: the sender
 * may exit, and any frame sent to it then makes the kernels discard what they still hold.
 */
export class Inbox {
  readonly #socket: Socket;
  readonly #context: InboxContext;
  readonly #onChunk: ChunkListener;
  readonly #maxBytes: number;
  readonly #chunks: Uint8Array[] = [];
  readonly #onEmpty: (() => void)[] = [];
  /** The time that listeners have taken since this inbox last yielded. */
  #busyMs = 0;
  #wait: Timer | undefined;
  #isCatchingUp = false;

  constructor(socket: Socket, context: InboxContext, onChunk: ChunkListener) {
    this.#socket = socket;
    this.#context = context;
    this.#onChunk = onChunk;
    this.#maxBytes = context.platform.maxReadAheadBytes;
    socket.on("data", (chunk: Buffer) => this.add(chunk));
    socket.on("close", () => {
      this.#wait?.cancel();
      if (this.#wait) this.#runSlice();
    });
  }

  get isEmpty(): boolean {
    return this.#chunks.length === 0;
  }

  /** Calls `then` after the chunks that have arrived. */
  afterChunks(then: () => void): void {
    if (this.isEmpty) then();
    else this.#onEmpty.push(then);
  }

  add(chunk: Uint8Array): void {
    const { acceptPriority, readAhead } = this.#context;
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
    this.#busyMs += clock.now() - startMs;
    this.#isCatchingUp = rest === chunk;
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
