import type { ReplicatedLog } from "@quorate/replication";
import type { Clock } from "@quorate/runtime";
import type { TransportStream } from "@quorate/transport";
import { commandErrorCode, KvError } from "../kv-error.ts";
import type { KvStateMachine } from "../kv-state-machine.ts";
import { addFrame, readFrames } from "../protocol/frames.ts";
import { decodeCall, encodeUpdate } from "../protocol/watch-codec.ts";
import { identityOf } from "../protocol/store-identity.ts";
import type { WatchCall, WatchUpdate } from "../protocol/watch-protocol.ts";
import { UpdateCollector } from "./update-collector.ts";
import type { WatchHub } from "./watch-hub.ts";
import type { WatchStream } from "./watch-stream.ts";

/** Maximum queued replies. At this limit, the connection stops reading calls. */
const MAX_QUEUED_REPLIES = 1_024;
/** The sender pauses this many times as long as it worked, so that watches barely slow writes. */
const PAUSE_FACTOR = 9;
/** Maximum pause, and therefore the maximum latency that pausing adds to an event. */
const MAX_PAUSE_MS = 10;
/** The pause after a message with events, if all watches have the option `bulk`. */
const BULK_PAUSE_MS = 100;

export interface WatchConnectionOptions {
  readonly clock: Clock;
  /** Same as `WatchStreamOptions.maxMessageBytes`. */
  readonly maxMessageBytes: number;
}

/** The node's end of one client's watch stream. */
export class WatchConnection {
  readonly #stream: TransportStream;
  readonly #log: ReplicatedLog<KvStateMachine>;
  readonly #clock: Clock;
  readonly #watches: WatchStream;
  readonly #collector: UpdateCollector;
  #replies: Uint8Array[] = [];
  #isClosed = false;
  #wantsIdentity = false;
  #isBulk = true;
  /** Whether the log has confirmed, since the stream opened, that this node is up to date. */
  #isConfirmed = false;
  #wake: () => void = () => {};
  #drained: () => void = () => {};

  constructor(
    stream: TransportStream,
    log: ReplicatedLog<KvStateMachine>,
    hub: WatchHub,
    { clock, maxMessageBytes }: WatchConnectionOptions,
  ) {
    this.#stream = stream;
    this.#log = log;
    this.#clock = clock;
    this.#watches = hub.openStream({ maxMessageBytes, onReadable: () => this.#wake() });
    this.#collector = new UpdateCollector(this.#watches);
  }

  /** Resolves when the stream has closed. */
  async run(): Promise<void> {
    const sending = this.#sendLoop().catch(() => this.end("sending to the client failed"));
    try {
      for await (const frame of readFrames(this.#stream)) {
        this.#handle(decodeCall(frame));
        if (this.#replies.length >= MAX_QUEUED_REPLIES) await this.#waitForCapacity();
      }
      this.end("the client closed the stream");
    } catch (error) {
      this.end(error instanceof KvError ? error.message : "the stream was lost");
    }
    await sending;
  }

  end(reason: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#watches.close();
    this.#stream.reset(reason);
    this.#wake();
    this.#drained();
  }

  #handle(call: WatchCall): void {
    if (call.kind === "cancel") return this.#collector.cancel(call.watchId);
    if (call.kind === "progress") return this.#confirm(call.timeoutMs);
    const { watchId, request } = call;
    this.#wantsIdentity ||= call.wantsIdentity;
    this.#isBulk &&= request.bulk;
    try {
      this.#collector.watch(watchId, request);
    } catch (error) {
      const isOverloaded = error instanceof KvError && error.code === "overloaded";
      const code = isOverloaded ? "overloaded" : commandErrorCode(error);
      if (code === undefined) throw error;
      this.#reply({ kind: "refused", watchId, code });
    }
  }

  // A partitioned node has no events to send and cannot tell why. Closing the stream when a
  // linearizable read fails makes its clients move to another node.
  #confirm(timeoutMs: number): void {
    this.#log
      .read(() => undefined, { timeoutMs })
      .then(
        () => {
          const store = this.#wantsIdentity ? identityOf(this.#log) : undefined;
          this.#isConfirmed = true;
          this.#watches.requestProgress();
          this.#reply(store ? { kind: "store", store } : { kind: "alive" });
        },
        () => this.end("this node is not up to date"),
      );
  }

  #reply(update: WatchUpdate): void {
    addFrame(this.#replies, encodeUpdate(update));
    this.#wake();
  }

  #waitForCapacity(): Promise<void> {
    return new Promise((resolve) => {
      this.#drained = resolve;
      if (this.#isClosed) resolve();
    });
  }

  async #sendLoop(): Promise<void> {
    for (;;) {
      // Created before collecting, so that a wake-up during the write is not missed.
      const woken = new Promise<void>((resolve) => (this.#wake = resolve));
      const startedAtMs = this.#clock.now();
      const chunk = this.#replies;
      const replyParts = chunk.length;
      this.#replies = [];
      // The client must learn which store this is before it receives any events from it.
      const isHeld = this.#wantsIdentity && !this.#isConfirmed;
      const hasMore = !isHeld && this.#collector.collect(chunk);
      const spentMs = this.#clock.now() - startedAtMs;
      if (chunk.length > 0) await this.#stream.write(Buffer.concat(chunk));
      this.#drained();
      if (this.#isClosed) return;
      if (hasMore) await this.#sleep(0);
      else {
        const isBulk = this.#isBulk && chunk.length > replyParts;
        const pauseMs = isBulk ? BULK_PAUSE_MS : Math.min(MAX_PAUSE_MS, PAUSE_FACTOR * spentMs);
        if (pauseMs >= 1) await this.#sleep(pauseMs);
        await woken;
      }
      if (this.#isClosed) return;
    }
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#clock.setTimer(ms, resolve));
  }
}
