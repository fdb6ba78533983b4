import type { Socket } from "node:net";
import type { Clock, Timer } from "@quorate/runtime";
import { SLICE_MS } from "../session/slice.ts";
import type { AcceptPriority } from "./accept-priority.ts";
import { BatchSize } from "./batch-size.ts";
import type { Platform } from "./platform.ts";

/** Quick chunks that follow each other are measured only this often, because measuring is slow. */
const SAMPLE_INTERVAL_MS = 2;

/** The state that all inboxes of one transport share. */
export interface InboxContext {
  readonly clock: Clock;
  readonly platform: Platform;
  readonly acceptPriority: AcceptPriority;
  /** The size of all waiting chunks, and the number of inboxes that wait for a slice. */
  readonly readAhead: { bytes: number; inboxes: number };
}

/** The limits for one call of a `ChunkListener`, and what it has handled. */
export interface Batch {
  readonly untilMs: number;
  readonly maxFrames: number;
  frames: number;
  /** Yielding to callers would let their requests time out, although the responses have arrived. */
  endsWithResponse: boolean;
}

/**
 * Handles frames of a chunk, and returns the rest, if any. If it returns the chunk itself, the inbox
 * only reads for the time of a slice, and then passes the chunk again.
 */
type ChunkListener = (chunk: Uint8Array, batch: Batch) => Uint8Array | undefined;

/**
 * Passes a socket's chunks to a listener in order, normally as soon as they arrive. While listeners
 * are slow, it keeps reading into a queue, up to `maxReadAheadBytes` for the whole transport. Data
 * left in the kernels' buffers is not safe: if the sender exits, any frame sent to it causes a TCP
 * reset, which discards that data.
 *
 * Frames are handled in batches, and the inbox yields to the event loop when its batches have used
 * up its share of a time slice (`SLICE_MS`). That time includes the microtasks that the frames
 * start, so it is measured after those have run.
 */
export class Inbox {
  readonly #socket: Socket;
  readonly #context: InboxContext;
  readonly #onChunk: ChunkListener;
  readonly #maxBytes: number;
  /** The unhandled part of each chunk, and the size of all of it. */
  readonly #chunks: { rest: Uint8Array; readonly bytes: number }[] = [];
  readonly #batchSize = new BatchSize();
  readonly #onEmpty: (() => void)[] = [];
  /** The time that listeners have taken since this inbox last yielded. */
  #busyMs = 0;
  #measuredAtMs = -Infinity;
  #wait: Timer | undefined;

  /** `onRead` is called for each chunk of the socket, before it is queued. */
  constructor(socket: Socket, context: InboxContext, onChunk: ChunkListener, onRead?: () => void) {
    this.#socket = socket;
    this.#context = context;
    this.#onChunk = onChunk;
    this.#maxBytes = context.platform.maxReadAheadBytes;
    socket.on("data", (chunk: Buffer) => {
      onRead?.();
      this.add(chunk);
    });
    socket.on("close", () => {
      this.#wait?.cancel();
      if (this.#wait) this.#runSlice();
    });
  }

  get isEmpty(): boolean {
    return this.#chunks.length === 0;
  }

  /** Whether chunks wait behind the one that is being handled. */
  get hasBacklog(): boolean {
    return this.#chunks.length > 1;
  }

  /** Calls `then` after the chunks that have arrived. */
  afterChunks(then: () => void): void {
    if (this.isEmpty) then();
    else this.#onEmpty.push(then);
  }

  add(chunk: Uint8Array): void {
    const { acceptPriority, readAhead } = this.#context;
    const isFirst = this.#chunks.push({ rest: chunk, bytes: chunk.length }) === 1;
    readAhead.bytes += chunk.length;
    if (readAhead.bytes >= this.#maxBytes) this.#socket.pause();
    if (!isFirst) return;
    if (this.#leftMs <= 0 || acceptPriority.isActive) this.#scheduleSlice(false);
    else this.#runBatch();
  }

  /** The inboxes with a backlog share one slice. */
  get #shareMs(): number {
    return SLICE_MS / (1 + this.#context.readAhead.inboxes);
  }

  get #leftMs(): number {
    return this.#shareMs - this.#busyMs;
  }

  #runBatch(): void {
    const { clock } = this.#context;
    const startMs = clock.now();
    const maxFrames = this.#batchSize.next(startMs);
    const batch = {
      untilMs: startMs + this.#leftMs,
      maxFrames,
      frames: 0,
      endsWithResponse: false,
    };
    const { rest: chunk } = this.#chunks[0]!;
    const rest = this.#onChunk(chunk, batch);
    const isRecent = startMs - this.#measuredAtMs < SAMPLE_INTERVAL_MS;
    if (isRecent && !rest && !this.hasBacklog) return this.#finishBatch(rest, false);
    this.#measuredAtMs = startMs;
    const handledAtMs = batch.endsWithResponse ? clock.now() : undefined;
    afterMicrotasks(() => {
      const endMs = handledAtMs ?? clock.now();
      this.#busyMs += endMs - startMs;
      this.#batchSize.measured(batch.frames, endMs - startMs, this.#shareMs, endMs);
      this.#finishBatch(rest, rest === chunk);
    });
  }

  #finishBatch(rest: Uint8Array | undefined, mustCatchUp: boolean): void {
    const { readAhead } = this.#context;
    if (rest) this.#chunks[0]!.rest = rest;
    else readAhead.bytes -= this.#chunks.shift()!.bytes;
    const hasRoom = this.isEmpty || readAhead.bytes < this.#maxBytes;
    if (hasRoom && this.#socket.isPaused()) this.#socket.resume();
    if (this.isEmpty) while (this.#onEmpty.length > 0) this.#onEmpty.shift()!();
    else if (this.#leftMs <= 0 || mustCatchUp) this.#scheduleSlice(mustCatchUp);
    else this.#runBatch();
  }

  #scheduleSlice(mustCatchUp: boolean): void {
    const { acceptPriority, platform, readAhead } = this.#context;
    readAhead.inboxes++;
    if (!mustCatchUp) acceptPriority.later(() => this.#runSlice());
    else this.#wait = platform.clock.setTimer(SLICE_MS, () => this.#runSlice());
  }

  #runSlice(): void {
    this.#context.readAhead.inboxes--;
    this.#wait = undefined;
    this.#busyMs = 0;
    this.#runBatch();
  }
}

/** A tick that a microtask queues runs when no microtask is left. */
function afterMicrotasks(work: () => void): void {
  void Promise.resolve().then(() => process.nextTick(work));
}
