/**
 * Turns `upgrade` events into ordinary requests.
 *
 * Once a server has an `upgrade` listener, Node.js passes it every request that offers an upgrade.
 * It creates no response and stops managing the socket. This module creates the response, so that
 * middleware and the proxy can treat the request like any other.
 */
import type { EventEmitter } from "node:events";
import { type IncomingMessage, type RequestListener, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { emitWarning } from "@quorate/runtime/internal";
import { is, messageOf, type OptionRules } from "@quorate/runtime/options/internal";
import { validate } from "../load-balancer-error.ts";
import { synchronous } from "../synchronous.ts";

/** Options for `routeUpgrades`. */
export interface RouteUpgradesOptions {
  /**
   * Selects the upgrades to route when the server has other `upgrade` listeners, such as Socket.IO.
   * The rest are left to those listeners. Without other listeners, all upgrades are routed. If the
   * filter throws or returns a promise, the connection is closed, with one process warning.
   *
   * @default all upgrades
   */
  readonly filter?: (request: IncomingMessage) => boolean;
}

/** The connection of a request that offers an upgrade. */
export interface UpgradeOffer {
  readonly socket: Duplex;
  /** If set, takes over the socket once the response is sent. Otherwise the socket is closed. */
  takeOver?: () => void;
}

/** Properties that Node.js sets on a server's sockets. */
interface ServerSocket extends Duplex {
  /** The response that is currently being written. There is no public equivalent. */
  readonly _httpMessage?: ServerResponse | null;
}

type UpgradeListener = (request: IncomingMessage, socket: Duplex, head: Buffer) => void;

const RULES: OptionRules<RouteUpgradesOptions> = { filter: is.function };
const SERVER = is.object("an HTTP server", ["on", "off", "emit", "listeners"]);
const CURRENT_RESPONSE = "_httpMessage";

/** Input that is buffered before the response to an upgrade. Beyond it, reading pauses. */
const MAX_EARLY_BYTES = 65_536;

const offers = new WeakMap<IncomingMessage, UpgradeOffer>();
/** The listeners that `routeUpgrades` has added, to tell them from the application's own. */
const routers = new WeakSet<object>();
/** Requests that one of those listeners has taken, so that the others skip them. */
const routed = new WeakSet<IncomingMessage>();

/**
 * Sends a server's upgrade requests, such as WebSocket handshakes, through its `request` listeners.
 * In Express and NestJS they then pass the same middleware and mount paths as other requests, and
 * a proxy handler that they reach opens the tunnel. Any other response declines the upgrade.
 *
 * One call serves all proxy handlers on the server.
 *
 * @returns A function that stops the routing.
 * @throws {LoadBalancerError} `invalid-option`.
 */
export function routeUpgrades(
  server: Pick<EventEmitter, "on" | "off" | "emit" | "listeners">,
  options?: RouteUpgradesOptions,
): () => void {
  validate.argument("server", server, SERVER);
  const { filter } = validate.options("routeUpgrades", options, RULES);
  let hasWarned = false;
  const isSelected = (request: IncomingMessage): boolean => {
    const isShared = server.listeners("upgrade").some((other) => !routers.has(other));
    try {
      return !isShared || !filter || synchronous("filter", filter(request));
    } catch (error) {
      const message = `routeUpgrades closed a connection: ${messageOf(error)}`;
      if (!hasWarned) emitWarning("QUORATE_UPGRADE_FILTER", message, { err: error });
      hasWarned = true;
      request.socket.destroy();
      return false;
    }
  };
  const listener: UpgradeListener = (request, socket, head) => {
    if (routed.has(request) || !isSelected(request)) return;
    routed.add(request);
    serveUpgrade(request, socket, head, (_, response) => server.emit("request", request, response));
  };
  routers.add(listener);
  return listenForUpgrades(server, listener, isSelected);
}

/**
 * Adds an `upgrade` listener, and returns a function that removes it. Selected requests that have a
 * body or no Host header are never upgraded, and go straight to the server's `request` listeners.
 */
export function listenForUpgrades(
  server: Pick<EventEmitter, "on" | "off">,
  listener: UpgradeListener,
  isSelected: (request: IncomingMessage) => boolean = () => true,
): () => void {
  const target = server as { shouldUpgradeCallback?: (request: IncomingMessage) => boolean };
  const previous = target.shouldUpgradeCallback?.bind(server);
  let isListening = true;
  if (previous) {
    target.shouldUpgradeCallback = (request) =>
      !(isListening && !canUpgrade(request) && isSelected(request)) && previous(request);
  }
  server.on("upgrade", listener);
  return () => {
    isListening = false;
    server.off("upgrade", listener);
  };
}

/** Returns the connection of a request that came through `serveUpgrade`. */
export function upgradeOffer(request: IncomingMessage): UpgradeOffer | undefined {
  return offers.get(request);
}

/** Returns the first protocol in the request's Upgrade header that is in `allowed`. */
export function chooseProtocol(
  request: IncomingMessage,
  allowed: readonly string[],
): string | undefined {
  // RFC 9110 §7.8: a server must ignore Upgrade in an HTTP/1.0 request.
  if (request.httpVersion !== "1.1") return undefined;
  const offered = String(request.headers.upgrade).toLowerCase().split(",");
  return offered.map((protocol) => protocol.trim()).find((protocol) => allowed.includes(protocol));
}

/** Creates a response for an upgrade request and calls `listener` with both. */
export function serveUpgrade(
  request: IncomingMessage,
  socket: ServerSocket,
  head: Buffer,
  listener: RequestListener,
): void {
  const release = superviseSocket(socket, head);
  afterEarlierResponses(socket, () => listener(request, createResponse(request, socket, release)));
}

function canUpgrade({ headers }: IncomingMessage): boolean {
  const { host, "content-length": length = "0", "transfer-encoding": coding } = headers;
  return host !== undefined && coding === undefined && Number(length) === 0;
}

/**
 * Manages a socket that the HTTP server has detached for an upgrade: handles errors, forwards
 * `drain` and detects a disconnect. Detecting one requires reading, so early input is buffered.
 *
 * @returns A function that pauses the socket and puts the buffered input back.
 */
function superviseSocket(socket: ServerSocket, head: Buffer): () => void {
  const chunks = [head];
  let bytes = head.length;
  const onData = (chunk: Buffer): void => {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > MAX_EARLY_BYTES) socket.pause();
  };
  const onDrain = (): void => void socket[CURRENT_RESPONSE]?.emit("drain");
  const onEnd = (): void => void socket.end();
  socket.on("error", () => socket.destroy());
  socket.on("data", onData).on("drain", onDrain).on("end", onEnd);
  // The server's flow control may have stopped reading. An empty push starts a new read.
  if (socket.readable) socket.push(Buffer.alloc(0));
  else onEnd();
  return () => {
    socket.pause().off("data", onData).off("drain", onDrain).off("end", onEnd);
    if (bytes > 0 && socket.readable) socket.unshift(Buffer.concat(chunks.splice(0)));
  };
}

/** Waits for the responses to requests that the client pipelined before the upgrade. */
function afterEarlierResponses(socket: ServerSocket, proceed: () => void): void {
  if (!socket.writable) return;
  const earlier = socket[CURRENT_RESPONSE];
  if (!earlier) {
    proceed();
    return;
  }
  earlier.once("close", () => {
    (socket as Partial<Socket>).setTimeout?.(0); // cancels the keep-alive timeout
    afterEarlierResponses(socket, proceed);
  });
}

function createResponse(
  request: IncomingMessage,
  socket: Duplex,
  release: () => void,
): ServerResponse {
  const offer: UpgradeOffer = { socket };
  offers.set(request, offer);
  const response = new ServerResponse(request);
  response.shouldKeepAlive = false;
  response.assignSocket(socket as Socket);
  response.once("finish", () => {
    response.detachSocket(socket as Socket);
    release();
    request.resume();
    if (offer.takeOver) offer.takeOver();
    else socket.resume().end(() => socket.destroy());
    // Like a server's own responses, so that loggers and tracers see the request end.
    process.nextTick(() => {
      if (response.destroyed) return;
      response.destroyed = true;
      response.emit("close");
    });
  });
  return response;
}
