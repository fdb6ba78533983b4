import type { Clock, Timer } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { PeerListener } from "../peer-event.ts";
import { TransportError } from "../transport-error.ts";
import type { TransportStream } from "../transport-stream.ts";
import type {
  MessageListener,
  NodeId,
  RequestHandler,
  RequestOptions,
  StreamHandler,
  Transport,
  Unsubscribe,
} from "../transport.ts";
import { CALL_TIMEOUT, NAME, PAYLOAD, validate } from "../validate.ts";
import { newCounters } from "./counters.ts";
import { Deadlines } from "./deadlines.ts";
import { Drain } from "./drain.ts";
import { HandlerTable } from "./handler-table.ts";
import { REQUESTS, withTraces } from "./request-traces.ts";
import type { Route } from "./route.ts";
import type { SessionContext, SessionLimits } from "./session-context.ts";
import { Slice } from "./slice.ts";

/** Default time that a stopping transport spends on delivering queued messages. */
export const DEFAULT_FLUSH_TIMEOUT_MS = 1_000;

const REQUEST_RULES: OptionRules<RequestOptions> = {
  signal: is.abortSignal,
  timeoutMs: CALL_TIMEOUT,
  maxTimeoutMs: CALL_TIMEOUT,
  onSilence: is.function,
};
const DRAIN_RULES: OptionRules<{ timeoutMs: number; clock?: Clock }> = {
  timeoutMs: required(is.number({ min: 0, max: Infinity })),
  clock: is.clock(),
};
const STREAM_RULES: OptionRules<Pick<RequestOptions, "signal">> = { signal: is.abortSignal };

/**
 * Base class for transports that are built from sessions. It validates arguments, holds the
 * handlers and implements the lifecycle. A subclass implements `route`, `open` and `close`.
 */
export abstract class SessionTransport implements Transport {
  readonly nodeId: NodeId;
  readonly maxMessageBytes: number;
  protected readonly context: SessionContext;
  readonly #stopClock: Clock;
  #state: "new" | "started" | "draining" | "stopped" = "new";
  #started: Promise<void> | undefined;
  #stopped: Promise<void> | undefined;

  /** With `drain`, `stop` waits for accepted work for up to `timeoutMs` before it calls `close`. */
  constructor(
    nodeId: NodeId,
    limits: SessionLimits,
    clock: Clock,
    drain?: { readonly timeoutMs: number; readonly clock?: Clock },
  ) {
    validate.argument("nodeId", nodeId, NAME);
    if (drain) validate.options("SessionTransport", drain, DRAIN_RULES);
    this.nodeId = nodeId;
    this.maxMessageBytes = limits.maxMessageBytes;
    this.#stopClock = drain?.clock ?? clock;
    this.context = {
      nodeId,
      clock,
      handlers: new HandlerTable(),
      deadlines: new Deadlines(clock),
      drain: new Drain(nodeId, drain?.timeoutMs ?? 0, this.#stopClock),
      slice: new Slice(clock),
      limits,
      counters: newCounters(),
    };
  }

  /**
   * Returns the route to a node, usually the session of its connection. `to` may be this node.
   *
   * @throws {TransportError} `unknown-peer`.
   */
  protected abstract route(to: NodeId): Route;
  /** Starts listening and connecting. Called at most once. */
  protected abstract open(): Promise<void>;
  /** Closes every session with `error` and stops connecting. Called once, even without `open`. */
  protected abstract close(error: TransportError): Promise<void>;

  send(to: NodeId, protocol: string, message: Uint8Array): boolean {
    this.#checkCall(to, protocol);
    this.#checkMessage(message);
    return this.route(to).send(protocol, message);
  }

  request(
    to: NodeId,
    protocol: string,
    message: Uint8Array,
    options: RequestOptions = {},
  ): Promise<Uint8Array> {
    try {
      this.#checkCall(to, protocol);
      this.#checkNotDraining();
      this.#checkMessage(message);
      if (!areUsualOptions(options)) validate.options("request", options, REQUEST_RULES);
      options.signal?.throwIfAborted();
      if (REQUESTS.hasSubscribers) return this.#tracedRequest(to, protocol, message, options);
      return this.route(to).request(protocol, message, options);
    } catch (error) {
      return this.#stopped ? this.#rejectLater(error) : Promise.reject(error);
    }
  }

  openStream(
    to: NodeId,
    protocol: string,
    options?: { readonly signal?: AbortSignal },
  ): Promise<TransportStream> {
    try {
      this.#checkCall(to, protocol);
      this.#checkNotDraining();
      const { signal } = validate.options("openStream", options, STREAM_RULES);
      signal?.throwIfAborted();
      return this.route(to).openStream(protocol, signal);
    } catch (error) {
      return this.#stopped ? this.#rejectLater(error) : Promise.reject(error);
    }
  }

  onMessage(protocol: string, listener: MessageListener): Unsubscribe {
    return this.context.handlers.add(this.context.handlers.messages, protocol, listener);
  }

  onRequest(protocol: string, handler: RequestHandler): Unsubscribe {
    return this.context.handlers.add(this.context.handlers.requests, protocol, handler);
  }

  onStream(protocol: string, handler: StreamHandler): Unsubscribe {
    return this.context.handlers.add(this.context.handlers.streams, protocol, handler);
  }

  onPeer(listener: PeerListener): Unsubscribe {
    return this.context.handlers.onPeer(listener);
  }

  onArriving(listener: (from: NodeId, forMs: number) => void): Unsubscribe {
    return this.context.handlers.onArriving(listener);
  }

  start(): Promise<void> {
    if (this.#stopped) return Promise.reject(this.#stoppedError());
    this.#started ??= outsideTraces(() => this.#start());
    return this.#started;
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #tracedRequest(
    to: NodeId,
    protocol: string,
    message: Uint8Array,
    options: RequestOptions,
  ): Promise<Uint8Array> {
    return REQUESTS.trace({ peer: to, protocol }, ({ headers }) => {
      const sent = headers ? withTraces(options, { headers }) : options;
      // The request may start a connection or a timer, which outlive it.
      return outsideTraces(() => this.route(to).request(protocol, message, sent));
    });
  }

  async #start(): Promise<void> {
    await this.open();
    if (this.#state === "stopped") throw this.#stoppedError();
    this.#state = "started";
  }

  async #stop(): Promise<void> {
    if (this.#state === "started" && this.context.drain.isEnabled) {
      this.#state = "draining";
      await this.context.drain.run();
    }
    this.#state = "stopped";
    this.context.handlers.clear();
    // A pending start must finish first, or it would open connections after they were closed.
    await this.#started?.catch(() => {});
    await this.close(this.#stoppedError());
    this.context.deadlines.stop();
  }

  #checkCall(to: NodeId, protocol: string): void {
    if (typeof to !== "string") validate.argument("to", to, is.string);
    if (!NAME.accepts(protocol)) validate.argument("protocol", protocol, NAME);
    if (this.#state === "new") {
      throw new TransportError(
        "not-started",
        `the transport of ${this.nodeId} is not started; await start() first`,
      );
    }
    if (this.#state === "stopped") throw this.#stoppedError();
  }

  /**
   * Rejects calls during a drain, unless a handler or listener is running. That is accepted work,
   * which may need further calls to finish, and its calls cannot be told from new ones.
   */
  #checkNotDraining(): void {
    if (this.#state !== "draining") return;
    const { runningHandlers, runningListeners } = this.context.drain;
    if (runningHandlers + runningListeners === 0) throw this.#stoppedError();
  }

  /** Waits for a turn of the event loop, because a loop of calls would keep `stop` from finishing. */
  async #rejectLater(error: unknown): Promise<never> {
    let timer: Timer | undefined;
    const turn = new Promise<void>((resolve) => (timer = this.#stopClock.setTimer(0, resolve)));
    await Promise.race([turn, Promise.allSettled([this.#stopped])]);
    timer?.cancel();
    throw error;
  }

  #checkMessage(message: Uint8Array): void {
    if (!(message instanceof Uint8Array)) validate.argument("message", message, PAYLOAD);
    if (message.length <= this.maxMessageBytes) return;
    const size = `${message.length} bytes, but maxMessageBytes is ${this.maxMessageBytes}`;
    throw new TransportError("too-large", `the message has ${size}`);
  }

  #stoppedError(): TransportError {
    return new TransportError("stopped", `the transport of ${this.nodeId} was stopped`);
  }
}

/** Recognizes the usual valid options without allocating. All others go through the validator. */
function areUsualOptions(options: RequestOptions): boolean {
  if (options?.constructor !== Object) return false;
  for (const key in options) if (!(key in REQUEST_RULES)) return false;
  const { timeoutMs, maxTimeoutMs, onSilence, signal } = options;
  if (maxTimeoutMs !== undefined && !CALL_TIMEOUT.accepts(maxTimeoutMs)) return false;
  if (onSilence !== undefined && typeof onSilence !== "function") return false;
  if (signal !== undefined && !(signal instanceof AbortSignal)) return false;
  return timeoutMs === undefined || CALL_TIMEOUT.accepts(timeoutMs);
}
