import type { Socket } from "node:net";
import type { Clock } from "@quorate/runtime";
import type { AcceptPriority } from "./accept-priority.ts";
import type { Platform } from "./platform.ts";

/** After one connection's listeners have run for this long, the event loop gets a turn. */
const SLICE_MS = 100;
/** Listeners this fast empty the kernels' buffers in a moment, so their time does not count. */
const FAST_BYTES_PER_MS = 50_000;

/** The state that all inboxes of one transport share. */
export interface InboxContext {
  readonly clock: Clock;
  readonly platform: Platform;
  readonly acceptPriority: AcceptPriority;
  readonly readAhead: { bytes: number };
}

/**
 * Passes on a socket's chunks, normally at once. While listeners are slow, it reads ahead: the sender
 * may exit, and any frame sent to it then makes the kernels discard what they still hold.
 */
export class Inbox {
  readonly #socket: Socket;
  readonly #context: InboxContext;
  readonly #onChunk: (chunk: Uint8Array) => void;
  readonly #chunks: Uint8Array[] = [];
  #busyMs = 0;
  #idleSinceMs = 0;
  #onEmpty: (() => void) | undefined;

  constructor(socket: Socket, context: InboxContext, onChunk: (chunk: Uint8Array) => void) {
    this.#socket = socket;
    this.#context = context;
    this.#onChunk = onChunk;
    socket.on("data", (chunk: Buffer) => this.#add(chunk));
  }

  get isEmpty(): boolean {
    return this.#chunks.length === 0;
  }

  /** Calls `then` after the chunks that have arrived, unless an earlier call is still waiting. */
  afterChunks(then: () => void): void {
    if (this.isEmpty) then();
    else this.#onEmpty ??= then;
  }

  #add(chunk: Uint8Array): void {
    const { acceptPriority, platform, readAhead } = this.#context;
    if (this.isEmpty && this.#busyMs < SLICE_MS && !acceptPriority.isActive)
      return this.#pass(chunk);
    if (this.#chunks.push(chunk) === 1) this.#scheduleSlice();
    readAhead.bytes += chunk.length;
    if (readAhead.bytes >= platform.maxReadAheadBytes) this.#socket.pause();
  }

  #pass(chunk: Uint8Array): void {
    const { clock } = this.#context;
    const startMs = clock.now();
    const earlierMs = Math.max(0, this.#busyMs - (startMs - this.#idleSinceMs));
    this.#onChunk(chunk);
    this.#idleSinceMs = clock.now();
    this.#busyMs = earlierMs + this.#idleSinceMs - startMs - chunk.length / FAST_BYTES_PER_MS;
  }

  #scheduleSlice(): void {
    this.#context.acceptPriority.later(() => this.#runSlice());
  }

  #runSlice(): void {
    const { platform, readAhead } = this.#context;
    for (this.#busyMs = 0; !this.isEmpty && this.#busyMs < SLICE_MS;) {
      const chunk = this.#chunks.shift()!;
      readAhead.bytes -= chunk.length;
      this.#pass(chunk);
    }
    if (this.isEmpty || readAhead.bytes < platform.maxReadAheadBytes) this.#socket.resume();
    if (this.isEmpty) this.#onEmpty?.();
    else this.#scheduleSlice();
  }
}
