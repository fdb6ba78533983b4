import type { Duplex } from "node:stream";
import type { Clock } from "@quorate/runtime";
import { is, type OptionRules, required, secret } from "@quorate/runtime/options/internal";
import { type ClientOptions, createWebSocketStream, WebSocket } from "ws";
import { isPromiseLike } from "../../base/is-promise-like.ts";
import type { RecordLocation } from "../../base/record-location.ts";
import type { Batch } from "../../core/sources/batch.ts";
import type { Source, SourceContext } from "../../graph/connector.ts";
import { StreamError, validate } from "../../base/stream-error.ts";
import { decodeAll, InvalidRecords, type OnInvalid } from "../shared/decoding.ts";
import { describeRecord, describeUrl, reasonOf } from "../shared/failures.ts";
import { available } from "../reconnect/available.ts";
import {
  POSITIVE_INT32,
  RECONNECT_RULES,
  Reconnection,
  type ReconnectOptions,
} from "../reconnect/reconnection.ts";
import {
  canResume,
  checkNothingLost,
  LOSS_RULES,
  type LossOptions,
  type ResumePosition,
  startPosition,
} from "../reconnect/resume-position.ts";
import { drainingReader } from "../shared/draining.ts";
import { clockOf } from "../shared/dependencies.ts";

/** A text message as a string, or a binary message as a `Buffer`. */
export type WebSocketMessage = string | Buffer;

/** Options for `webSocketSource`. `P` is the type of a position. */
export interface WebSocketSourceOptions<T, P = never, Decoded = T>
  extends ReconnectOptions, LossOptions {
  /** A `ws:` or `wss:` URL, or a function that returns the URL to resume after a position. */
  readonly url: string | ((after: P | undefined) => string);
  /** Subprotocols to request. */
  readonly protocols?: readonly string[];
  /** Options for the `ws` client, such as headers, certificates or an agent. */
  readonly client?: Omit<ClientOptions, "maxPayload">;
  /**
   * Converts a message to a record. If it throws or rejects, the message is invalid.
   *
   * A promise is awaited before the next message is decoded. If it rejects because a service is
   * unavailable, the source fails with `unavailable`, and `onInvalid` is not called.
   */
  readonly decode: (message: WebSocketMessage) => Decoded;
  /** Called with each invalid message, which is then skipped. By default, the source fails. */
  readonly onInvalid?: OnInvalid<WebSocketMessage>;
  /** Returns the first message to send on each connection, such as a request to subscribe. */
  readonly hello?: (after: P | undefined) => WebSocketMessage;
  /**
   * Returns a record's position: a plain value after which the server can resume. Without this
   * option, reconnecting after any message fails with `position-lost`; see `afterLoss`.
   */
  readonly positionOf?: (record: T) => P | undefined;
  /** The position to resume after when there is no checkpoint. By default, the server chooses. */
  readonly from?: P;
  /**
   * Maximum size of a message, in bytes. A larger message is not buffered. It closes the connection
   * and fails the source with `invalid-record`, even if `onInvalid` is set.
   *
   * @default 1 MiB
   */
  readonly maxPayload?: number;
  /**
   * Number of buffered messages at which the socket is paused. The messages of one socket read
   * (64 KiB) can exceed it.
   *
   * @default 1024
   */
  readonly maxMessages?: number;
  /**
   * Interval between pings, in ms. If nothing arrives before the next ping, the source reconnects.
   *
   * @default 30000
   */
  readonly pingMs?: number;
}

const RULES: OptionRules<WebSocketSourceOptions<unknown>> = {
  ...RECONNECT_RULES,
  ...LOSS_RULES,
  url: required(secret(is.either(is.string, is.function, is.object("a URL", ["toJSON"])))),
  protocols: secret(is.arrayOf(is.string)),
  client: secret(is.object()),
  decode: required(is.function),
  onInvalid: is.function,
  hello: is.function,
  positionOf: is.function,
  from: is.anything,
  maxPayload: POSITIVE_INT32,
  maxMessages: POSITIVE_INT32,
  pingMs: POSITIVE_INT32,
};

/**
 * Reads the messages of a WebSocket (RFC 6455) in one subtask. The protocol has no positions, so
 * messages in flight are lost when a connection breaks. Each message is read exactly once only if
 * it carries its own position (`positionOf`) and the server can resume after it. The server ends
 * the source by closing the connection with code 1000.
 *
 * @throws {StreamError} `invalid-option`
 */
export function webSocketSource<T, P = never>(
  options: WebSocketSourceOptions<T, P, T | PromiseLike<T>>,
  dependencies?: { readonly clock?: Clock },
): Source<T> {
  const clock = clockOf("webSocketSource", dependencies);
  const checked = validate.options("webSocketSource", options, RULES);
  const { url, protocols = [], client, decode, hello, positionOf, from } = checked;
  const { maxPayload = 2 ** 20, maxMessages = 1_024, pingMs = 30_000 } = checked;
  let hasRead = false;

  async function* batches(context: SourceContext, draining: AbortSignal): AsyncGenerator<Batch<T>> {
    if (context.subtask !== 0) return;
    const signal = AbortSignal.any([context.signal, draining]);
    let position = startPosition("webSocketSource", context, from);
    const currentUrl = (): string => urlAt(url, position.after);
    const name = (): string => describeUrl(currentUrl());
    const reconnection = new Reconnection(checked, clock, signal);
    const invalid = new InvalidRecords(checked.onInvalid);
    const locate = (_: unknown, index: number): RecordLocation => ({
      source: context.id,
      split: "",
      position,
      index,
    });
    checkNothingLost(name(), position, hasRead, checked);
    yield { records: [], position };
    while (!signal.aborted) {
      let failure: unknown;
      const greeting = hello?.(position.after);
      if (greeting !== undefined) validate.argument("the result of hello", greeting, MESSAGE);
      const socket = openSocket(currentUrl(), [...protocols], { ...client, maxPayload });
      // A socket that is terminated before it opens emits an error, possibly after the last read.
      socket.on("error", () => {});
      const abort = (): void => socket.terminate();
      signal.addEventListener("abort", abort);
      const closed = new Promise<number>((resolve) => socket.once("close", resolve));
      const stopPings = keepAlive(socket, pingMs, clock);
      socket.once("open", () => {
        reconnection.connected();
        if (greeting !== undefined) socket.send(greeting);
      });
      try {
        for await (const messages of available<WebSocketMessage>(messagesOf(socket, maxMessages))) {
          reconnection.received();
          hasRead = true;
          const records = await decodeAll(messages, decode, name, locate, invalid.onInvalid);
          position = positionAfter(position, records, positionOf);
          yield { records, position, dropped: await invalid.take() };
        }
        if ((await closed) === NORMAL_CLOSURE) return yield { records: [], position, isLast: true };
      } catch (error) {
        if (signal.aborted) return;
        failure = translateError(error, name(), maxPayload);
        if (failure instanceof StreamError) throw failure;
      } finally {
        stopPings();
        signal.removeEventListener("abort", abort);
        socket.terminate();
      }
      await reconnection.wait(name(), failure);
      if (!signal.aborted) checkNothingLost(name(), position, hasRead, checked);
    }
  }
  return {
    identity: typeof url === "string" ? describeUrl(url) : "",
    isEndless: true,
    open: (context) => drainingReader((draining) => batches(context, draining), canResume),
  };
}

/** The close code of a connection that has fulfilled its purpose (RFC 6455, section 7.4.1). */
const NORMAL_CLOSURE = 1_000;

const MESSAGE = secret(is.either(is.string, is.bytes, is.number()));

/** JavaScript callers also pass `URL` objects, as `ws` accepts them. */
function urlAt<P>(url: string | URL | ((after: P) => string | URL), after: P): string {
  return String(typeof url === "function" ? url(after) : url);
}

/** @throws {StreamError} `invalid-option` */
function openSocket(url: string, protocols: string[], options: ClientOptions): WebSocket {
  if (!/^(wss?|https?|ws\+unix):/i.test(url) || !URL.canParse(url)) {
    const message = `url must be a ws:// or wss:// URL, not ${describeUrl(url)}`;
    throw new StreamError("invalid-option", message);
  }
  try {
    return new WebSocket(url, protocols, options);
  } catch (cause) {
    throw new StreamError("invalid-option", reasonOf(cause), { cause });
  }
}

/** Returns a stream of messages that pauses the socket when it holds `maxMessages`. */
function messagesOf(socket: WebSocket, maxMessages: number): Duplex {
  return createWebSocketStream(socket, {
    readableObjectMode: true,
    readableHighWaterMark: maxMessages,
  });
}

function positionAfter<T, P>(
  { after, unmarked }: ResumePosition<P>,
  records: readonly T[],
  positionOf: ((record: T) => P | undefined) | undefined,
): ResumePosition<P> {
  if (!positionOf) return { after, unmarked: unmarked + records.length };
  for (let at = records.length - 1; at >= 0; at--) {
    let position: P | undefined;
    try {
      position = positionOf(records[at] as T);
    } catch (cause) {
      const message = `positionOf threw for ${describeRecord(records[at])}: ${reasonOf(cause)}`;
      throw new StreamError("invalid-record", message, { cause });
    }
    if (isPromiseLike(position)) {
      const message = "positionOf returned a promise; await the position in decode instead";
      throw new StreamError("invalid-option", message);
    }
    if (position !== undefined) return { after: position, unmarked: records.length - 1 - at };
  }
  return { after, unmarked: unmarked + records.length };
}

function translateError(error: unknown, url: string, maxPayload: number): unknown {
  if ((error as NodeJS.ErrnoException).code !== "WS_ERR_UNSUPPORTED_MESSAGE_LENGTH") return error;
  const text = `${url}: a message exceeds maxPayload (${maxPayload} bytes)`;
  return new StreamError("invalid-record", text, { cause: error });
}

/**
 * Pings every `pingMs`, and terminates a socket that has not opened or has received nothing by the
 * next ping. A paused socket cannot receive, so it is exempt. Returns a function that stops this.
 */
function keepAlive(socket: WebSocket, pingMs: number, clock: Clock): () => void {
  let hasReceived = false;
  const onReceived = (): void => void (hasReceived = true);
  for (const event of ["open", "pong", "ping", "message"]) socket.on(event, onReceived);
  const ping = (): void => {
    if (socket.isPaused) hasReceived = true;
    else if (hasReceived) {
      hasReceived = false;
      if (socket.readyState === socket.OPEN) socket.ping();
    } else {
      socket.terminate();
      return;
    }
    timer = clock.setTimer(pingMs, ping);
  };
  let timer = clock.setTimer(pingMs, ping);
  return () => timer.cancel();
}
