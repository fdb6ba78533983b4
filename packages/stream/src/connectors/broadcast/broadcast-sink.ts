import {
  type Clock,
  pause,
  type Random,
  systemClock,
  systemRandom,
  type Timer,
} from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import type { Sink, SinkWriter } from "../../graph/connector.ts";
import { StreamError } from "../../base/stream-error.ts";
import { encodeAll, unlessStringOrBytes } from "../shared/encoding.ts";
import { type BroadcastCounts, Broadcaster } from "./broadcaster.ts";

/** Options for `sseSink` and `webSocketSink`. */
export interface BroadcastOptions {
  /**
   * Size of the recent events that are retained for slow and reconnecting clients. A client that
   * falls further behind is disconnected. If more than half of this size is written between two
   * checkpoints, the sink increasingly slows the pipeline until the next checkpoint, and
   * temporarily retains twice the size written.
   *
   * If such a backlog sees no checkpoint for 10 minutes, the run fails with `invalid-option`.
   *
   * @default 16 MiB
   */
  readonly replayBytes?: number;
  /**
   * Maximum number of connected clients. Further clients are rejected.
   *
   * The rejection has status 503, or close code 1013 for a WebSocket.
   *
   * @default 10000
   */
  readonly maxClients?: number;
  /** Interval between heartbeats, in ms. @default 15000 */
  readonly heartbeatMs?: number;
}

const LIMIT = is.number({ min: 1, max: Infinity });

export const BROADCAST_RULES: OptionRules<BroadcastOptions> = {
  replayBytes: LIMIT,
  maxClients: LIMIT,
  heartbeatMs: LIMIT,
};

/** Replaceable dependencies of `sseSink` and `webSocketSink`. */
export interface BroadcastDependencies {
  /** @default systemClock */
  readonly clock?: Clock;
  /** Generates the prefix of event IDs. @default systemRandom */
  readonly random?: Random;
}

/** A sink that sends records to clients connected to this process. */
export interface BroadcastSink<T> extends Sink<T>, AsyncDisposable {
  readonly counts: BroadcastCounts;
  /** Waits up to 5 seconds for slow clients to catch up, then calls `close`. */
  stop(): Promise<void>;
  /** Closes all connections now and stops the heartbeat. Does not close your server. */
  close(): void;
}

/** Maximum time that `stop` waits for slow clients. */
const DRAIN_TIMEOUT_MS = 5_000;

/**
 * The frames to send when a checkpoint is committed. Stored even if there are none, so that a
 * restart continues their numbering.
 */
interface PreparedFrames {
  /** Random ID of the sequence in which the frames are numbered. It is part of each event's ID. */
  readonly run: string;
  /** Sequence number of the first frame. */
  readonly first: number;
  readonly frames: readonly (string | Uint8Array)[];
}

type Encode<T> = (record: T, id: string) => string | Uint8Array | PromiseLike<string | Uint8Array>;

/** Creates a sink that broadcasts encoded records when their checkpoint is committed. */
export function broadcastSink<T>(
  encode: Encode<T>,
  { replayBytes = 2 ** 24, maxClients = 10_000, heartbeatMs = 15_000 }: BroadcastOptions,
  { clock = systemClock, random = systemRandom }: BroadcastDependencies,
): { readonly broadcaster: Broadcaster; readonly sink: BroadcastSink<T> } {
  const broadcaster = new Broadcaster(replayBytes, maxClients);
  let timer: Timer | undefined;
  let stopping: Promise<void> | undefined;
  const heartbeat = (): void => {
    broadcaster.heartbeat();
    timer = clock.setTimer(heartbeatMs, heartbeat);
  };
  const close = (): void => {
    timer?.cancel();
    timer = undefined;
    broadcaster.end();
  };
  const drain = async (): Promise<void> => {
    broadcaster.isOpen = false;
    await pause(clock, DRAIN_TIMEOUT_MS, [], broadcaster.flushed());
    close();
    stopping = undefined;
  };
  const stop = (): Promise<void> => (stopping ??= drain());
  const sink: BroadcastSink<T> = {
    get counts() {
      return broadcaster.counts;
    },
    recover: (_, transactions) => {
      timer ??= clock.setTimer(heartbeatMs, heartbeat);
      const prepared = transactions as readonly PreparedFrames[];
      const last = prepared.at(-1);
      // If frames after the checkpoint were already sent, the replay would reuse their IDs,
      // possibly for other records. A new sequence prevents that.
      const isGoingBack =
        last?.run === broadcaster.run && last.first + last.frames.length < broadcaster.next;
      if (!last || isGoingBack) {
        broadcaster.reset(Math.floor(random.next() * 2 ** 48).toString(36), 1);
      } else for (const one of prepared) commit(broadcaster, one);
      broadcaster.isOpen = true;
    },
    open: ({ id, subtasks }) => {
      if (subtasks > 1) {
        const text = `${id} serves its clients from one subtask, but the pipeline has ${subtasks}. Run it with runPipeline`;
        throw new StreamError("invalid-option", text);
      }
      return new FramesWriter(encode, broadcaster, { id, replayBytes, clock });
    },
    stop,
    close,
    [Symbol.asyncDispose]: stop,
  };
  return { broadcaster, sink };
}

interface WriterOptions {
  readonly id: string;
  readonly replayBytes: number;
  readonly clock: Clock;
}

/** Delay of the first write that exceeds half of `replayBytes`. */
const FIRST_HOLD_MS = 10;
/** Maximum time to delay writes without a checkpoint. Equals the default checkpoint timeout. */
const MAX_HOLD_MS = 600_000;

/** Collects the frames of a checkpoint, and slows the pipeline if there are too many. */
class FramesWriter<T> implements SinkWriter<T> {
  readonly #encode: Encode<T>;
  readonly #broadcaster: Broadcaster;
  readonly #options: WriterOptions;
  readonly #closed = new AbortController();
  #first: number;
  #frames: (string | Uint8Array)[] = [];
  #bytes = 0;
  #heldSinceMs: number | undefined;

  constructor(encode: Encode<T>, broadcaster: Broadcaster, options: WriterOptions) {
    this.#encode = encode;
    this.#broadcaster = broadcaster;
    this.#options = options;
    this.#first = broadcaster.next;
  }

  write(records: readonly T[]): void | Promise<void> {
    let sequence = this.#first + this.#frames.length;
    const encode = (record: T): ReturnType<Encode<T>> =>
      this.#encode(record, this.#broadcaster.idOf(sequence++));
    const frames = encodeAll(records, encode, problemOf);
    return frames instanceof Promise ? frames.then((all) => this.#add(all)) : this.#add(frames);
  }

  prepare(): PreparedFrames {
    const prepared = { run: this.#broadcaster.run, first: this.#first, frames: this.#frames };
    this.#first += this.#frames.length;
    this.#frames = [];
    this.#bytes = 0;
    this.#heldSinceMs = undefined;
    return prepared;
  }

  commit(transaction: unknown): void {
    commit(this.#broadcaster, transaction as PreparedFrames);
  }

  close(): void {
    this.#closed.abort();
  }

  #add(frames: readonly (string | Uint8Array)[]): void | Promise<void> {
    for (const frame of frames) {
      this.#bytes += Buffer.byteLength(frame);
      this.#frames.push(frame);
    }
    if (this.#bytes > this.#options.replayBytes / 2) return this.#hold();
  }

  /**
   * Delays a write. It cannot simply wait for the checkpoint, because a barrier passes only between
   * writes. Each delay is half of the total delay so far, so few more writes arrive (21 in 30 s),
   * and the checkpoint is late by at most half of that total.
   */
  async #hold(): Promise<void> {
    const { id, replayBytes, clock } = this.#options;
    this.#heldSinceMs ??= clock.now();
    const heldMs = clock.now() - this.#heldSinceMs;
    if (heldMs < MAX_HOLD_MS) {
      await pause(clock, Math.max(FIRST_HOLD_MS, heldMs / 2), [this.#closed.signal]);
      return;
    }
    const text =
      `${id}: more than half of replayBytes (${replayBytes}) has waited 10 minutes for a ` +
      "checkpoint. Lower checkpointIntervalMs, or raise replayBytes";
    throw new StreamError("invalid-option", text);
  }
}

function problemOf(frame: unknown): string | undefined {
  return frame instanceof ArrayBuffer ? undefined : unlessStringOrBytes(frame);
}

/** Publishes the frames that have not been published yet. */
function commit(broadcaster: Broadcaster, { run, first, frames }: PreparedFrames): void {
  if (run !== broadcaster.run || first > broadcaster.next) broadcaster.reset(run, first);
  const rest = frames.slice(broadcaster.next - first);
  broadcaster.publish(
    rest.map((frame) => ({
      bytes: typeof frame === "string" ? Buffer.from(frame) : frame,
      isText: typeof frame === "string",
    })),
  );
}
