import { CLOCK_AND_RANDOM, is, type OptionRules } from "@quorate/runtime/options/internal";
import type { WebSocket } from "ws";
import { validate } from "../../base/stream-error.ts";
import {
  BROADCAST_RULES,
  type BroadcastDependencies,
  type BroadcastOptions,
  broadcastSink,
  type BroadcastSink,
} from "../broadcast/broadcast-sink.ts";
import type { Frame } from "../broadcast/replay-ring.ts";
import { strictString } from "../shared/encoding.ts";

/** Options for `webSocketSink`. */
export interface WebSocketSinkOptions<T, Encoded = string | Uint8Array> extends BroadcastOptions {
  /**
   * Returns a text message as a string, or a binary message as bytes. Include `id` in the message
   * if clients should be able to resume after it. It may be async.
   *
   * @default JSON.stringify
   */
  readonly encode?: (record: T, id: string) => Encoded;
}

/** Number of bytes buffered in a socket at which sending to it pauses. */
const SOCKET_BYTES = 2 ** 16;

const RULES: OptionRules<WebSocketSinkOptions<unknown>> = {
  ...BROADCAST_RULES,
  encode: is.function,
};

/** A sink that sends to WebSocket clients. */
export interface WebSocketSink<T> extends BroadcastSink<T> {
  /**
   * Starts sending to an accepted socket: the messages after the ID `after`, or new messages if it
   * is omitted. Closes the socket with 4410 if those messages are no longer retained, and with 1013
   * (try again later) before the pipeline starts, after the sink stops, or at `maxClients`.
   */
  readonly handle: (socket: WebSocket, after?: string) => void;
}

/**
 * Sends records to the clients of your `ws` server when their checkpoint is committed. Disconnects
 * a client that falls `replayBytes` behind or does not respond to a ping.
 *
 * @throws {StreamError} `invalid-option`
 */
export function webSocketSink<T>(
  options: WebSocketSinkOptions<T, string | Uint8Array | PromiseLike<string | Uint8Array>> = {},
  dependencies: BroadcastDependencies = {},
): WebSocketSink<T> {
  const checked = validate.options("webSocketSink", options, RULES);
  validate.options("webSocketSink", dependencies, CLOCK_AND_RANDOM);
  const { encode = (record: T): string => JSON.stringify(record) } = checked;
  const toMessage = encode === String ? strictString : encode;
  const { broadcaster, sink } = broadcastSink<T>(toMessage, checked, dependencies);
  const handle = (socket: WebSocket, id?: string): void => {
    // As a `connection` listener, this receives the request. `searchParams.get` may return null.
    const after = typeof id === "string" ? id : undefined;
    socket.on("error", () => socket.terminate());
    const admitted = broadcaster.admits(after);
    if (admitted !== "yes") {
      socket.close(admitted === "late" ? LATE : TRY_AGAIN_LATER);
      return;
    }
    let hasPong = true;
    let isFull = false;
    const written = (): void => {
      if (!isFull || socket.bufferedAmount >= SOCKET_BYTES) return;
      isFull = false;
      client.drained();
    };
    const outlet = {
      write: ({ bytes, isText }: Frame) => {
        socket.send(bytes, { binary: !isText }, written);
        isFull = socket.bufferedAmount >= SOCKET_BYTES;
        return !isFull;
      },
      disconnect: () => socket.terminate(),
      heartbeat: () => {
        if (!hasPong) return socket.terminate();
        hasPong = false;
        socket.ping();
      },
      end: () => socket.close(GOING_AWAY),
    };
    const client = broadcaster.add(outlet, after);
    socket.on("pong", () => (hasPong = true));
    socket.on("close", () => client.remove());
  };
  return Object.defineProperties({ ...sink, handle }, Object.getOwnPropertyDescriptors(sink));
}

/** Close codes; see RFC 6455, sections 7.4.1 and 7.4.2, and the IANA registry. */
const GOING_AWAY = 1_001;
const TRY_AGAIN_LATER = 1_013;
const LATE = 4_410;
