import { Backoff, type Clock, pause, type Random, type Timer } from "@quorate/runtime";
import {
  type NodeId,
  type Transport,
  TransportError,
  type TransportStream,
} from "@quorate/transport";
import { KvError } from "../../kv-error.ts";
import { addFrame, readFrames } from "../../protocol/frames.ts";
import { protocolOf } from "../../protocol/store-protocol.ts";
import { decodeUpdate, encodeCall } from "../../protocol/watch-codec.ts";
import type { WatchCall, WatchUpdate } from "../../protocol/watch-protocol.ts";
import { decodeWatchEvents } from "../../watch/watch-event.ts";
import { RETRY_BACKOFF, type ValidatedClientOptions } from "../client-options.ts";
import type { StoreTracker } from "../store-tracker.ts";
import { type SetSilenceTimer, silenceTimers } from "../stream-silence.ts";
import type { ClientWatch, WatchSource } from "./client-watch.ts";

/** Maximum unsent calls. If a node reads so slowly that this is reached, the client switches. */
const MAX_UNSENT_CALLS = 262_144;

/** The stream to the node that currently serves this client's watches. */
interface Connection {
  readonly node: NodeId;
  readonly controller: AbortController;
  readonly calls: WatchCall[];
  stream: TransportStream | undefined;
  isWriting: boolean;
  /** Whether the node has sent anything. */
  isServing: boolean;
  /** Closes the connection unless the node sends something first. */
  silence: Timer | undefined;
}

/**
 * Multiplexes a client's watches over one stream to one node. If the stream fails, each watch
 * resumes from its own position on the next node. Any node will do, even a lagging one, because a
 * node never sends events from before the requested revision.
 */
export class WatchLink implements WatchSource {
  readonly #options: ValidatedClientOptions;
  readonly #protocol: string;
  readonly #transport: Transport;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #setSilenceTimer: SetSilenceTimer;
  readonly #store: StoreTracker;
  readonly #stopping: AbortSignal;
  readonly #currentRevision: () => Promise<number>;
  readonly #watches = new Map<number, ClientWatch>();
  #nextId = 1;
  #nodeIndex: number;
  #connection: Connection | undefined;
  #running: Promise<void> | undefined;
  /** When a node last served the watches. */
  #unservedSinceMs: number;
  #lastError: unknown;
  /** Pending while no node serves the watches, for the earliest of their timeouts. */
  #overdue: Timer | undefined;
  #overdueAtMs = Infinity;

  /** @param currentRevision Reads the store's revision linearizably. */
  constructor(
    options: ValidatedClientOptions,
    dependencies: { transport: Transport; clock: Clock; random: Random },
    store: StoreTracker,
    stopping: AbortSignal,
    currentRevision: () => Promise<number>,
  ) {
    this.#options = options;
    this.#protocol = protocolOf(options.store);
    this.#transport = dependencies.transport;
    this.#clock = dependencies.clock;
    this.#random = dependencies.random;
    this.#setSilenceTimer = silenceTimers(options, dependencies);
    this.#store = store;
    this.#stopping = stopping;
    this.#currentRevision = currentRevision;
    this.#nodeIndex = Math.floor(this.#random.next() * options.nodes().length);
    this.#unservedSinceMs = this.#clock.now();
    stopping.addEventListener("abort", () => this.#connection?.controller.abort(), { once: true });
  }

  /** Resolves when the stream has closed and will not be reopened. */
  get idle(): Promise<void> | undefined {
    return this.#running;
  }

  get storeGeneration(): number {
    return this.#store.generation;
  }

  /** Fails all watches. The stream may lead to the previous store, so it is closed too. */
  storeReplaced(): void {
    for (const watch of Array.from(this.#watches.values())) watch.fail(this.#replacedError());
    this.#connection?.controller.abort();
  }

  requestProgress(): void {
    const connection = this.#connection;
    // Without a connection there is nothing to do: every new stream starts with this request.
    if (connection && connection.calls.at(-1)?.kind !== "progress") {
      this.#sendProgress(connection);
    }
  }

  attach(watch: ClientWatch): void {
    if (this.#stopping.aborted) return watch.fail(stoppedError());
    if (watch.storeGeneration !== this.storeGeneration) return watch.fail(this.#replacedError());
    watch.watchId = this.#nextId++;
    watch.attachedAtMs = this.#clock.now();
    this.#watches.set(watch.watchId, watch);
    if (this.#connection?.stream) this.#sendWatch(this.#connection, watch);
    const failsAtMs = watch.attachedAtMs + watch.timeoutMs;
    const isFirstDue = !this.#overdue || failsAtMs < this.#overdueAtMs;
    if (!this.#connection?.isServing && isFirstDue) this.#checkOverdueAt(failsAtMs);
    // Without a watch, `#run` would clear `#running` before this assignment.
    if (this.#watches.size > 0) this.#running ??= this.#run();
  }

  detach(watch: ClientWatch): void {
    const { watchId } = watch;
    if (!this.#watches.delete(watchId)) return;
    if (this.#connection?.stream) this.#send(this.#connection, { kind: "cancel", watchId });
  }

  async #run(): Promise<void> {
    const backoff = new Backoff(RETRY_BACKOFF, this.#random);
    while (this.#watches.size > 0 && !this.#stopping.aborted) {
      const nodes = this.#options.nodes();
      const hasServed = await this.#serveFrom(nodes[this.#nodeIndex % nodes.length]!);
      this.#nodeIndex++;
      if (hasServed) backoff.reset();
      if (this.#watches.size > 0) {
        await pause(this.#clock, backoff.next(), [this.#stopping]);
      }
    }
    this.#running = undefined;
    this.#overdue?.cancel();
    this.#overdue = undefined;
    for (const watch of Array.from(this.#watches.values())) watch.fail(stoppedError());
  }

  /** Resolves when the stream closes, with whether the node sent anything. Never rejects. */
  async #serveFrom(node: NodeId): Promise<boolean> {
    const connection: Connection = {
      node,
      controller: new AbortController(),
      calls: [],
      stream: undefined,
      isWriting: false,
      isServing: false,
      silence: undefined,
    };
    this.#connection = connection;
    this.#expectReply(connection);
    const progress = new Interval(this.#clock, this.#options.watchProgressMs, () =>
      this.#onInterval(connection),
    );
    try {
      const { signal } = connection.controller;
      connection.stream = await this.#transport.openStream(node, this.#protocol, { signal });
      connection.silence?.cancel();
      connection.silence = undefined;
      for (const watch of this.#watches.values()) this.#sendWatch(connection, watch);
      this.#sendProgress(connection);
      for await (const frame of readFrames(connection.stream, () => this.#onData(connection))) {
        if (signal.aborted) break;
        this.#onData(connection);
        this.#dispatch(decodeUpdate(frame), frame.length);
      }
    } catch (error) {
      if (!connection.controller.signal.aborted) this.#lastError = error;
      if (!isRetryable(error, connection)) {
        for (const watch of Array.from(this.#watches.values())) watch.fail(error);
      }
    } finally {
      progress.stop();
      connection.silence?.cancel();
      connection.controller.abort();
      this.#connection = undefined;
      if (connection.isServing) this.#unservedSinceMs = this.#clock.now();
      this.#failOverdue();
    }
    return connection.isServing;
  }

  #onData(connection: Connection): void {
    connection.silence?.cancel();
    connection.silence = undefined;
    if (connection.isServing) return;
    connection.isServing = true;
    this.#overdue?.cancel();
    this.#overdue = undefined;
    void this.#checkRevision();
  }

  /**
   * Detects a replaced store by its lower revision. This covers data directories that were restored
   * from copies, which have no new identity. The read is linearizable, so a node that merely lags
   * does not trigger it.
   */
  async #checkRevision(): Promise<void> {
    const positions = [...this.#watches.values()].map(
      (watch) => [watch, watch.confirmedRevision] as const,
    );
    if (positions.every(([, revision]) => revision === 0)) return;
    let compactRevision: number;
    try {
      compactRevision = await this.#currentRevision();
    } catch {
      return; // The check is repeated on the next connection.
    }
    for (const [watch, revision] of positions) {
      if (revision <= compactRevision) continue;
      const message = `the store was replaced: it is at revision ${compactRevision}, but the watch had reached ${revision}`;
      watch.fail(new KvError("compacted", message, { compactRevision, isStoreReplaced: true }));
    }
  }

  #replacedError(): KvError {
    const message = "the store was wiped, restored or recovered; read the keys and watch again";
    const compactRevision = this.#store.revision;
    return new KvError("compacted", message, { compactRevision, isStoreReplaced: true });
  }

  #dispatch(update: WatchUpdate, bytes: number): void {
    switch (update.kind) {
      case "events":
        for (const id of update.watchIds) {
          const watch = this.#watches.get(id);
          if (!watch) continue;
          // Each watch gets its own events, because its reader may modify them.
          const events = decodeWatchEvents(update.events);
          if (!watch.receive(events, update.isFragment, bytes)) this.detach(watch);
        }
        return;
      case "progress":
        for (const id of update.watchIds) this.#watches.get(id)?.progress(update.revision);
        return;
      case "compacted": {
        const { watchId, compactRevision } = update;
        const message = `the watch's next events were compacted; history starts at revision ${compactRevision}`;
        const error = new KvError("compacted", message, { compactRevision });
        return this.#watches.get(watchId)?.fail(error);
      }
      case "refused":
        return this.#watches
          .get(update.watchId)
          ?.fail(new KvError(update.code, `the node rejected the watch: ${update.code}`));
      case "store":
        return this.#store.observe(update.store);
      case "alive":
    }
  }

  #sendWatch(connection: Connection, watch: ClientWatch): void {
    watch.onResume();
    const { watchId, request } = watch;
    this.#send(connection, { kind: "watch", watchId, request, wantsIdentity: true });
  }

  /** A stream without watches stays open until this tick, because a new watch often follows. */
  #onInterval(connection: Connection): void {
    if (this.#watches.size === 0) connection.controller.abort();
    else this.#sendProgress(connection);
  }

  #sendProgress(connection: Connection): void {
    if (!connection.stream) return;
    const timeoutMs = Math.ceil(this.#options.attemptTimeoutMs);
    this.#send(connection, { kind: "progress", timeoutMs });
    this.#expectReply(connection);
  }

  #expectReply(connection: Connection): void {
    const { attemptTimeoutMs } = this.#options;
    connection.silence ??= this.#setSilenceTimer(connection.node, attemptTimeoutMs, () => {
      this.#lastError = new KvError(
        "unavailable",
        "the node did not reply within attemptTimeoutMs",
      );
      connection.controller.abort();
    });
  }

  #send(connection: Connection, call: WatchCall): void {
    connection.calls.push(call);
    if (connection.calls.length > MAX_UNSENT_CALLS) return connection.controller.abort();
    if (connection.isWriting) return;
    connection.isWriting = true;
    // Calls from the same turn share a write. After a write error, the abort stops the reader.
    queueMicrotask(() => void this.#write(connection).catch(() => connection.controller.abort()));
  }

  async #write(connection: Connection): Promise<void> {
    const { calls, stream } = connection;
    while (calls.length > 0) {
      const chunk: Uint8Array[] = [];
      for (const call of calls.splice(0)) addFrame(chunk, encodeCall(call));
      await stream!.write(Buffer.concat(chunk));
    }
    connection.isWriting = false;
  }

  /** Fails the watches that have been without a node for too long, and schedules the next check. */
  #failOverdue(): void {
    this.#overdue?.cancel();
    this.#overdue = undefined;
    if (this.#stopping.aborted) return;
    const nowMs = this.#clock.now();
    let nextMs = Infinity;
    for (const watch of Array.from(this.#watches.values())) {
      const sinceMs = Math.max(watch.attachedAtMs, this.#unservedSinceMs);
      const failsAtMs = sinceMs + watch.timeoutMs;
      if (failsAtMs <= nowMs) {
        const message = `no node served the watch for ${watch.timeoutMs} ms`;
        watch.fail(new KvError("unavailable", message, { cause: this.#lastError }));
      } else nextMs = Math.min(nextMs, failsAtMs);
    }
    this.#checkOverdueAt(nextMs);
  }

  #checkOverdueAt(atMs: number): void {
    if (atMs === Infinity) return;
    this.#overdue?.cancel();
    this.#overdueAtMs = atMs;
    this.#overdue = this.#clock.setTimer(atMs - this.#clock.now(), () => this.#failOverdue());
  }
}

/** Calls a function periodically. */
class Interval {
  #timer: Timer | undefined;

  constructor(clock: Clock, everyMs: number, callback: () => void) {
    const schedule = (): void => {
      this.#timer = clock.setTimer(everyMs, () => {
        callback();
        schedule();
      });
    };
    schedule();
  }

  stop(): void {
    this.#timer?.cancel();
  }
}

function stoppedError(): KvError {
  return new KvError("stopped", "the client was stopped");
}

/** Whether the error concerns only this connection, so that another node may work. */
function isRetryable(error: unknown, { controller }: Connection): boolean {
  return controller.signal.aborted || error instanceof TransportError || error instanceof KvError;
}
