import type { AsyncResource } from "node:async_hooks";
import { isIP, type Socket } from "node:net";
import { type buildConnector, Client, type Dispatcher, Pool } from "undici";
import { messageOf } from "@quorate/runtime/options/internal";
import { tlsServer } from "../endpoint-origin.ts";
import { LoadBalancerError } from "../load-balancer-error.ts";
import type { AttemptHandler } from "./attempt-handler.ts";
import { withOwnFormData } from "./form-data.ts";

/** Carries the caller's async context through the pool's queue. */
const SCOPE = Symbol("scope");

type PoolRequest = Dispatcher.DispatchOptions & {
  readonly servername?: string | undefined;
  readonly [SCOPE]?: AsyncResource;
};

type WriteCallback = (error?: Error | null) => void;

/** Write errors which mean that the peer has closed. Data that it sent may still be unread. */
const PEER_CLOSED: ReadonlySet<unknown> = new Set(["EPIPE", "ECONNRESET"]);

/**
 * Lets undici validate the options, which it would otherwise do at the first request. Neither
 * constructor opens a connection.
 *
 * @throws {LoadBalancerError} `invalid-option`.
 */
export function checkPoolOptions(options: Pool.Options): void {
  const origin = "http://localhost";
  // A pool applies `connectTimeout` itself, and a custom factory may accept other options.
  const { connectTimeout: _, ...clientOptions } = options;
  try {
    void new Pool(origin, options);
    if (options.factory === undefined) void new Client(origin, clientOptions);
  } catch (cause) {
    const message = `undici rejects the pool option: ${messageOf(cause)}`;
    throw new LoadBalancerError("invalid-option", message, { cause });
  }
}

/** The connections to one endpoint: an undici `Pool`, adjusted for TLS, tracing and uploads. */
export class EndpointPool {
  readonly origin: string;
  readonly pool: Pool;
  /** The name or address that the server's certificate must match. Undefined without TLS. */
  readonly #servername: string | undefined;
  /** A pool queues requests only if its number of connections is limited. */
  readonly #canQueue: boolean;
  /** The clients of a custom factory may belong to another copy of undici. */
  readonly #hasOwnClients: boolean;
  /** The open sockets, until the first request with a body. From then on, all are patched. */
  #unpatchedSockets: Set<Socket> | undefined = new Set();

  constructor(origin: string, options: Pool.Options) {
    const { connect, connections } = options;
    const configuredName =
      typeof connect === "object" && "servername" in connect ? connect.servername : undefined;
    this.origin = origin;
    this.#canQueue = Boolean(connections);
    this.#hasOwnClients = options.factory === undefined;
    this.pool = new Pool(origin, {
      allowH2: false,
      ...options,
      factory: (url, clientOptions) => {
        const client =
          options.factory?.(url, clientOptions) ?? this.#createClient(url, clientOptions);
        if (this.#canQueue) dispatchInCallerScope(client);
        return client;
      },
    });
    this.#servername = configuredName ?? tlsServer(origin);
  }

  /** Sends one attempt. Returns false if the pool is busy, as `Dispatcher.dispatch` does. */
  send(request: Dispatcher.DispatchOptions, attempt: AttemptHandler): boolean {
    let options: PoolRequest = request;
    if (request.body !== undefined && request.body !== null) {
      this.#prepareForUpload();
      if (this.#hasOwnClients) options = withOwnFormData(request);
    }
    // By default, undici takes the server name from the Host header and reconnects when it changes.
    if (this.#servername !== undefined) options = { ...options, servername: this.#servername };
    // The key must come first. Adding it after the spread makes undici's reads much slower in V8.
    if (this.#canQueue) options = { [SCOPE]: attempt.scope, ...options };
    return this.pool.dispatch(options, attempt);
  }

  #createClient(url: URL, options: object): Client {
    const { connect } = options as { readonly connect: buildConnector.connector };
    return new Client(url, {
      ...options,
      connect: (target, callback) => {
        // An IP address must not be sent as a TLS server name (RFC 6066 §3).
        const isAddress = isIP(target.servername ?? "") !== 0;
        connect(isAddress ? { ...target, servername: "" } : target, (...result) => {
          if (result[1]) this.#addSocket(result[1]);
          callback(...result);
        });
      },
    });
  }

  #prepareForUpload(): void {
    const sockets = this.#unpatchedSockets ?? [];
    this.#unpatchedSockets = undefined;
    for (const socket of sockets) ignoreWritesAfterPeerCloses(socket);
  }

  #addSocket(socket: Socket): void {
    const sockets = this.#unpatchedSockets;
    if (!sockets) return ignoreWritesAfterPeerCloses(socket);
    sockets.add(socket);
    socket.once("close", () => sockets.delete(socket));
  }
}

/**
 * A pool dispatches a queued request from the callback of the request that freed the connection.
 * Tracing reads the async context at that moment, so the caller's context must be restored first.
 */
function dispatchInCallerScope(client: Dispatcher): void {
  const dispatch = client.dispatch.bind(client);
  client.dispatch = (request: PoolRequest, handler) =>
    request[SCOPE]?.runInAsyncScope(dispatch, undefined, request, handler) ??
    dispatch(request, handler);
}

/**
 * An endpoint may respond and close the connection before an upload has finished. Node destroys a
 * socket as soon as a write fails, which discards the unread response. With this patch such a write
 * succeeds, and the reading side reports how the connection ended.
 */
function ignoreWritesAfterPeerCloses(socket: Socket): void {
  const write = socket["_write"].bind(socket);
  const writev = socket["_writev"]?.bind(socket);
  let original: WriteCallback | undefined;
  let wrapped: WriteCallback = () => {};
  // A stream passes the same callback for every write, so the wrapper is created only once.
  const wrap = (callback: WriteCallback): WriteCallback => {
    if (callback !== original) {
      original = callback;
      wrapped = (error?: NodeJS.ErrnoException | null) =>
        callback(PEER_CLOSED.has(error?.code) ? null : error);
    }
    return wrapped;
  };
  socket["_write"] = (chunk, encoding, callback) => write(chunk, encoding, wrap(callback));
  if (writev) socket["_writev"] = (chunks, callback) => writev(chunks, wrap(callback));
}
