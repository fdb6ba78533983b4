import type { PeerListener } from "./peer-event.ts";
import type { TransportStream } from "./transport-stream.ts";

/** The name of a node, unique in its cluster: 1 to 255 bytes of UTF-8. */
export type NodeId = string;

/** Cancels a subscription. Calling it again has no effect. */
export type Unsubscribe = () => void;

/**
 * Messages, requests and byte streams between named nodes. A node may also send to itself.
 *
 * A *protocol* is a name of 1 to 255 bytes of UTF-8. Protocols let the parts of a program share one
 * transport: a message reaches only the listener of its protocol.
 *
 * **Order.** Messages from one node to another arrive in the order in which they were sent. The
 * same holds separately for requests.
 *
 * **Loss.** A message arrives at most once. After a connection breaks, the sender does not know
 * which of its recent messages arrived.
 *
 * **Ownership.** The TCP and memory transports copy the bytes that they send, except that a stream
 * borrows a chunk of over 16 MiB until its `write` resolves. Other transports need not copy,
 * so code that accepts any transport must not modify bytes after passing them. Received bytes
 * may be retained but not modified. They can be a view of a larger buffer, which they keep alive.
 */
export interface Transport {
  /** This node's ID. */
  readonly nodeId: NodeId;
  /**
   * Maximum size of a message, request or response that this node sends or accepts. If a peer has a
   * lower limit, that limit applies to the peer.
   */
  readonly maxMessageBytes: number;

  /**
   * Sends a one-way message. Never blocks, and never calls a listener synchronously.
   *
   * @returns true if the message was queued; it may still be lost. False if it was dropped, because
   * the queue to the peer is full, there is no connection, or the peer is about to finish draining.
   * @throws {TransportError} `too-large`, `unknown-peer`, `not-started` or `stopped`.
   * `invalid-option` if the message is not a `Uint8Array` or the protocol name is invalid.
   */
  send(to: NodeId, protocol: string, message: Uint8Array): boolean;

  /**
   * Sends a request and resolves to the response. All errors are rejections.
   *
   * @throws {TransportError} With `unreachable`, `refused`, `no-handler`, `overloaded`,
   * `too-large`, `unknown-peer`, `not-started` or `invalid-option`, the handler did not run. With
   * `timeout`, `connection-lost` or `stopped`, it may have run. With `remote-error` it ran, and the
   * message is that of its error.
   * @throws The signal's reason if the signal aborts first. The handler may have run.
   */
  request(
    to: NodeId,
    protocol: string,
    message: Uint8Array,
    options?: RequestOptions,
  ): Promise<Uint8Array>;

  /**
   * Opens a two-way byte stream. Resolves when the other side has accepted it. If the signal aborts
   * after that, the stream is reset.
   *
   * @throws {TransportError} Same as `request`.
   * @throws The signal's reason if the signal aborts before the stream is open.
   */
  openStream(
    to: NodeId,
    protocol: string,
    options?: { readonly signal?: AbortSignal },
  ): Promise<TransportStream>;

  /**
   * Registers the listener for a protocol's messages. A protocol can have only one. The listener
   * must not throw: its error is reported as an uncaught exception.
   *
   * @throws {TransportError} `already-handled`.
   */
  onMessage(protocol: string, listener: MessageListener): Unsubscribe;
  /**
   * Registers the handler for a protocol's requests. A protocol can have only one.
   *
   * @throws {TransportError} `already-handled`.
   */
  onRequest(protocol: string, handler: RequestHandler): Unsubscribe;
  /**
   * Registers the handler for a protocol's streams. A protocol can have only one.
   *
   * @throws {TransportError} `already-handled`.
   */
  onStream(protocol: string, handler: StreamHandler): Unsubscribe;
  /** Subscribes to peers connecting and disconnecting. Earlier events are not replayed. */
  onPeer(listener: PeerListener): Unsubscribe;
  /**
   * Subscribes to slow arrivals. While the parts of one message, request or response of any protocol
   * arrive, the listener is called at most every 100 ms, with the time since the first part. The
   * peer's later messages wait behind it. A transport may omit this method.
   */
  onArriving?(listener: (from: NodeId, forMs: number) => void): Unsubscribe;

  /** Starts listening and connecting. Resolves when peers can connect to this node. */
  start(): Promise<void>;
  /**
   * Stops the transport permanently. Pending requests reject with `stopped`, and streams are reset.
   * No listener is called after it resolves. Calling it again has no further effect.
   *
   * For up to `drainTimeoutMs`, the TCP and memory transports first let accepted requests and
   * streams finish. They then deliver the messages that `send` accepted for other nodes, for up to
   * `flushTimeoutMs`.
   */
  stop(): Promise<void>;
}

/** Options for `Transport.request`. */
export interface RequestOptions {
  /** Cancels the request. The handler's own signal aborts when the cancellation reaches it. */
  readonly signal?: AbortSignal;
  /**
   * Time after which the request rejects with `timeout`. Must be greater than 0.
   *
   * @default 10_000
   */
  readonly timeoutMs?: number;
  /**
   * Lets the request wait this long for a peer that is slow but alive. `timeoutMs` then limits only
   * the time in which the peer sends nothing, not even the reply to a ping. A transport that is not
   * built from sessions may ignore this option.
   *
   * @default none
   */
  readonly maxTimeoutMs?: number;
  /**
   * With `maxTimeoutMs`, receives the `timeout` error of a silent peer, while the request continues
   * to wait. The caller can try another node, and still use a late response. It must not throw.
   */
  readonly onSilence?: (error: Error) => void;
}

/** Called with each message of a protocol. */
export type MessageListener = (from: NodeId, message: Uint8Array) => void;

/**
 * Handles one request and returns the response. If it throws, or returns anything but a
 * `Uint8Array`, the caller gets `remote-error`. The error's message is sent to the caller; its
 * stack is not.
 *
 * `signal` aborts when the caller cancels or times out, or the connection is lost.
 */
export type RequestHandler = (
  from: NodeId,
  message: Uint8Array,
  signal: AbortSignal,
) => Promise<Uint8Array> | Uint8Array;

/**
 * Handles one incoming stream. The stream is reset if the handler throws, and stays open otherwise.
 */
export type StreamHandler = (from: NodeId, stream: TransportStream) => Promise<void> | void;
